//go:build data

package main

// Keeps the modules of the files in data.txt in go.mod.
import (
	_ "github.com/cert-manager/cert-manager/pkg/apis/meta"
	_ "github.com/prometheus-operator/prometheus-operator/pkg/versionutil"
)
