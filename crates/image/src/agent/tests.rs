use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use super::{Archive, CERTIFICATES, USER, pack};

const PEM: &[u8] = b"-----BEGIN CERTIFICATE-----\n";

fn shell(folder: &Path, script: &str) -> String {
    let output = Command::new("sh").args(["-ec", script]).current_dir(folder).output().unwrap();
    assert!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// A small program that is linked like the agent of the image.
fn static_program() -> Vec<u8> {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("main.rs"), r#"fn main() { print!("started") }"#).unwrap();
    shell(folder.path(), "rustc -C target-feature=+crt-static -C strip=symbols main.rs");
    fs::read(folder.path().join("main")).unwrap()
}

#[test]
fn other_tools_can_verify_unpack_and_run_the_image() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let Archive { bytes, digest } = pack(static_program(), PEM.into()).unwrap();
    fs::write(folder.join("image.tar"), bytes).unwrap();
    shell(folder, "tar xf image.tar");
    let digest_of =
        |command| format!("sha256:{:.64}", shell(folder, &format!("{command} | sha256sum")));
    let read = |path: &str| -> Value {
        serde_json::from_slice(&fs::read(folder.join(path)).unwrap()).unwrap()
    };
    let blob = |descriptor: &Value| {
        let path = format!("blobs/{}", descriptor["digest"].as_str().unwrap().replace(':', "/"));
        assert_eq!(descriptor["digest"], digest_of(format!("cat {path}")));
        assert_eq!(descriptor["size"], folder.join(&path).metadata().unwrap().len());
        path
    };

    let descriptor = &read("index.json")["manifests"][0];
    assert_eq!(descriptor["digest"], digest);
    let manifest = read(&blob(descriptor));
    let (configuration, layer) = (read(&blob(&manifest["config"])), blob(&manifest["layers"][0]));
    assert_eq!(configuration["rootfs"]["diff_ids"], json!([digest_of(format!("zcat <{layer}"))]));
    assert_eq!(
        configuration["config"],
        json!({"User": USER, "Entrypoint": ["/netenf-agent"], "Cmd": []})
    );
    assert_eq!(
        shell(folder, &format!("tar xvvzf {layer} --utc | awk '{{print $1, $2, $4, $6}}'")),
        "drwxr-xr-x 0/0 1970-01-01 etc\n\
         drwxr-xr-x 0/0 1970-01-01 etc/ssl\n\
         drwxr-xr-x 0/0 1970-01-01 etc/ssl/certs\n\
         -rw-r--r-- 0/0 1970-01-01 etc/ssl/certs/ca-certificates.crt\n\
         -rwxr-xr-x 0/0 1970-01-01 netenf-agent\n"
    );
    assert_eq!(shell(folder, "./netenf-agent"), "started");
}

#[test]
fn the_same_input_gives_the_same_image() {
    let image = || pack(static_program(), PEM.into()).unwrap().bytes;
    assert!(image() == image());
}

#[test]
fn refuses_input_that_would_not_work_in_a_container() {
    let error = |program, pem: &[u8]| pack(program, pem.into()).err().unwrap().to_string();
    let dynamic = fs::read(std::env::current_exe().unwrap()).unwrap();
    assert!(error(dynamic, PEM).contains("needs shared libraries"));
    assert!(error(b"#!/bin/sh".into(), PEM).contains("not for Linux"));
    assert!(error(static_program(), b"").contains("no CA certificates"));
}

#[test]
fn the_dockerfile_describes_the_same_image() {
    let text = include_str!("../../../../Dockerfile");
    let (build, image) = text.split_once("FROM scratch\n").unwrap();
    assert!(build.contains(concat!("rust:", env!("CARGO_PKG_RUST_VERSION"), "-")), "{build}");
    let expected = format!(
        "COPY --from=build /{CERTIFICATES} /{CERTIFICATES}\n\
         COPY --from=build /source/target/image/netenf-agent /netenf-agent\n\
         USER {USER}\n\
         ENTRYPOINT [\"/netenf-agent\"]\n"
    );
    assert_eq!(image, expected);
}
