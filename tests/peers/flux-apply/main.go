// Command flux-apply applies the manifests on standard input with Flux's library, as the Kustomization "apps" would.
package main

import (
	"context"
	"fmt"
	"os"

	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/normalize"
	"github.com/fluxcd/pkg/ssa/utils"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

var owner = ssa.Owner{Field: "kustomize-controller", Group: "kustomize.toolkit.fluxcd.io"}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: flux-apply KUBECONFIG <MANIFESTS")
		os.Exit(2)
	}
	if err := apply(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func apply(kubeconfig string) error {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return err
	}
	cluster, err := client.New(config, client.Options{})
	if err != nil {
		return err
	}
	objects, err := utils.ReadObjects(os.Stdin)
	if err != nil {
		return err
	}
	if err := normalize.UnstructuredList(objects); err != nil {
		return err
	}
	manager := ssa.NewResourceManager(cluster, nil, owner)
	manager.SetOwnerLabels(objects, "apps", "flux-system")
	changes, err := manager.ApplyAll(context.Background(), objects, options())
	if err != nil {
		return err
	}
	fmt.Println(changes)
	return nil
}

// options makes the library take over the fields of the same managers as kustomize-controller does. A name is a prefix.
func options() ssa.ApplyOptions {
	options := ssa.DefaultApplyOptions()
	options.Cleanup.Annotations = []string{corev1.LastAppliedConfigAnnotation}
	options.Cleanup.FieldManagers = []ssa.FieldManager{{Name: "kubectl", OperationType: metav1.ManagedFieldsOperationApply}}
	for _, name := range []string{"kubectl", "before-first-apply", owner.Field} {
		updates := ssa.FieldManager{Name: name, OperationType: metav1.ManagedFieldsOperationUpdate}
		options.Cleanup.FieldManagers = append(options.Cleanup.FieldManagers, updates)
	}
	return options
}
