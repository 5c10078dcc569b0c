use std::fs;

use tempfile::TempDir;

use super::platform::{PLATFORMS, Platform, VERSION};
use super::{CHECKSUMS, MANIFEST, Release};

/// The headers of an executable without code.
fn program(platform: &Platform) -> Vec<u8> {
    let (elf, mach) = if platform.arch == "amd64" { (62, 7) } else { (183, 12) };
    let fields: &[(usize, &[u8])] = match platform.os {
        "linux" => &[(0, b"\x7fELF\x02\x01\x01"), (16, &[2, 0, elf])],
        "darwin" => &[(0, b"\xcf\xfa\xed\xfe"), (4, &[mach, 0, 0, 1]), (12, &[2])],
        _ => &[(0, b"MZ"), (60, &[64]), (64, b"PE\0\0\x64\x86"), (84, &[112]), (88, &[11, 2])],
    };
    let mut bytes = vec![0; 512];
    for (offset, field) in fields {
        bytes[*offset..][..field.len()].copy_from_slice(field);
    }
    bytes
}

fn packed() -> (TempDir, Release) {
    let build = tempfile::tempdir().unwrap();
    for platform in PLATFORMS {
        let folder = build.path().join(platform.target).join("release-lto");
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join(platform.program()), program(&platform)).unwrap();
    }
    fs::create_dir(build.path().join("man")).unwrap();
    fs::write(build.path().join("man/kubectl-netenf.1"), ".TH").unwrap();
    let (url, targets) = ("https://example.com/releases/1/", PLATFORMS.map(|one| one.target));
    let release = Release::new(&build.path().join("dist"), url, &targets).unwrap();
    release.pack(build.path()).unwrap();
    (build, release)
}

#[test]
fn the_same_programs_give_the_same_valid_release() {
    let manifests = [packed(), packed()].map(|(_build, release)| {
        release.check().unwrap();
        fs::read_to_string(release.folder.join(MANIFEST)).unwrap()
    });
    assert_eq!(manifests[0], manifests[1]);
    let uri =
        format!("https://example.com/releases/1/kubectl-netenf_{VERSION}_darwin_arm64.tar.gz");
    assert!(manifests[0].contains(&uri), "{}", manifests[0]);
}

#[test]
fn a_wrong_checksum_fails_the_check() {
    for name in [CHECKSUMS, MANIFEST] {
        let (_build, release) = packed();
        let (path, digests) = (release.folder.join(name), release.digests().unwrap());
        let text = fs::read_to_string(&path).unwrap();
        fs::write(path, text.replace(&digests[0].1, &digests[1].1)).unwrap();
        let error = release.check().unwrap_err();
        assert_eq!(error.to_string(), format!("{name} does not match the archives"));
    }
}

#[test]
fn a_missing_file_fails_the_check() {
    let (build, release) = packed();
    fs::remove_file(build.path().join("man/kubectl-netenf.1")).unwrap();
    release.pack(build.path()).unwrap();
    let error = release.check().unwrap_err();
    assert_eq!(error.root_cause().to_string(), "man/man1/kubectl-netenf.1 is missing");
}

#[test]
fn a_program_fits_only_its_own_platform() {
    for platform in PLATFORMS {
        assert!(platform.check_program(b"#!/bin/sh").is_err());
        for other in PLATFORMS {
            let checked = platform.check_program(&program(&other));
            assert_eq!(checked.is_ok(), platform.target == other.target, "{other:?}: {checked:?}");
        }
    }
}

#[test]
#[cfg(all(target_os = "linux", not(target_feature = "crt-static")))]
fn a_dynamically_linked_program_is_refused() {
    let host = PLATFORMS.into_iter().find(Platform::is_host).unwrap();
    let this_test = fs::read(std::env::current_exe().unwrap()).unwrap();
    let error = host.check_program(&this_test).unwrap_err();
    assert_eq!(error.to_string(), "the program is linked dynamically");
}
