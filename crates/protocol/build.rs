//! Lists the types that are declared with `#[request]` and `#[update]`, so that nobody maintains such a list.

use std::path::Path;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=src");
    let mut code = String::new();
    for kind in ["request", "update"] {
        let mut types = Vec::new();
        find(Path::new("src"), "$crate", &format!("#[{kind}("), &mut types)?;
        types.sort();
        let types = types.join(", ");
        code += &format!(
            "/// Calls a macro with the type of every {kind} that has a number.
            #[doc(hidden)]
            #[macro_export]
            macro_rules! with_{kind}s {{ ($callback:ident) => {{ $callback! {{ {types} }} }}; }}\n"
        );
    }
    let out = env::var_os("OUT_DIR").ok_or_else(|| io::Error::other("OUT_DIR is not set"))?;
    fs::write(Path::new(&out).join("declared.rs"), code)
}

/// Adds the path of each type in a file or folder that has this attribute.
fn find(path: &Path, module: &str, attribute: &str, types: &mut Vec<String>) -> io::Result<()> {
    if path.is_dir() {
        for entry in fs::read_dir(path)? {
            let path = entry?.path();
            match path.file_stem().unwrap_or_default().to_string_lossy().as_ref() {
                "mod" => find(&path, module, attribute, types)?,
                name => find(&path, &format!("{module}::{name}"), attribute, types)?,
            }
        }
    } else if path.extension().is_some_and(|extension| extension == "rs") {
        for declared in fs::read_to_string(path)?.split(&format!("\n{attribute}")).skip(1) {
            // The next public item starts with `pub struct NAME` or `pub enum NAME`.
            let item = declared.split_once("\npub ").map_or("", |(_, item)| item);
            let name = item.split(|c: char| !c.is_alphanumeric()).nth(1).unwrap_or_default();
            types.push(format!("{module}::{name}"));
        }
    }
    Ok(())
}
