//! Lists the files of the built web app, so that they are embedded in the program and it needs
//! neither Node nor an asset folder. Each file that has a Brotli copy also gets a gzip copy.

use std::fmt::Write as _;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

use flate2::Compression;
use flate2::write::GzEncoder;

/// The built web app, relative to this folder.
const BUILT: &str = "../../web/built";
/// The placeholder that is served if the web app is not built.
const BARE: &str = "src/bare.html";

fn main() -> io::Result<()> {
    let mut files = Vec::new();
    if Path::new(BUILT).is_dir() {
        println!("cargo::rerun-if-changed={BUILT}");
        add(Path::new(BUILT), "", &mut files)?;
        files.sort();
    } else {
        // This file changes when the web app is added. A missing folder would count as changed on
        // every build.
        println!("cargo::rerun-if-changed=../../Cargo.lock");
        files.push(("index.html".to_owned(), BARE.into()));
    }

    let out = env::var_os("OUT_DIR").ok_or_else(|| io::Error::other("OUT_DIR is not set"))?;
    let out = Path::new(&out);
    let mut list = String::from("&[\n");

    // Paths are relative to a variable, so that a checkout can be moved together with its build output.
    let mut embed = |name: &str, variable: &str, path: &Path| {
        let path = format!("/{}", path.display());
        // Writing to a `String` cannot fail.
        let _ =
            writeln!(list, "({name:?}, include_bytes!(concat!(env!({variable:?}), {path:?}))),");
    };

    for (index, (name, path)) in files.iter().enumerate() {
        embed(name, "CARGO_MANIFEST_DIR", path);
        if path.with_added_extension("br").exists() {
            let copy = PathBuf::from(format!("{index}.gz"));
            fs::write(out.join(&copy), gzip(&fs::read(path)?)?)?;
            embed(&format!("{name}.gz"), "OUT_DIR", &copy);
        }
    }
    list.push(']');
    fs::write(out.join("web_files.rs"), list)
}

fn gzip(bytes: &[u8]) -> io::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(bytes)?;
    encoder.finish()
}

/// Adds all files under a folder, named by their path in the web app.
fn add(folder: &Path, above: &str, files: &mut Vec<(String, PathBuf)>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if path.is_dir() {
            add(&path, &format!("{above}{name}/"), files)?;
        } else {
            files.push((format!("{above}{name}"), path));
        }
    }
    Ok(())
}
