//! What Chromium does with files.

use chatty_core::types::file::PIECE_BYTES;
use chatty_tests::{Browser, Page, TestCluster};
use serde_json::json;

use super::ROOM;
use super::support::{File, Http, User};

const SCRIPT: &str = "globalThis.ran = true";
/// An image of one pixel.
const GIF: &[u8] =
    b"GIF89a\x01\0\x01\0\x80\0\0\0\0\0\xff\xff\xff,\0\0\0\0\x01\0\x01\0\0\x02\x02D\x01\0;";

/// Whether an element with this source loads in a page.
#[track_caller]
fn loads(page: &Page<'_>, tag: &str, source: &str) -> bool {
    let script = format!(
        "new Promise((done) => document.head.append(Object.assign(document.createElement('{tag}'),
            {{ src: '{source}', onload: () => done(true), onerror: () => done(false) }})))"
    );
    page.evaluate(&script).as_bool().unwrap()
}

#[test]
fn uploaded_html_svg_and_scripts_never_run() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let ann = User::in_room(&cluster, "ann", ROOM);
    let origin = cluster.web_address("s1");
    let html = format!("<!doctype html><script>{SCRIPT}</script>");
    let svg = format!("<svg xmlns='http://www.w3.org/2000/svg'><script>{SCRIPT}</script></svg>");
    let upload = |name: &str, bytes: &[u8], claimed: &str| {
        let file = File::new(name, bytes).with_thumbnail(bytes).claiming(claimed);
        let url = format!("{origin}{}", ann.upload(ROOM, &file).1);
        [format!("{url}/thumbnail"), url]
    };

    let tab = browser.open("bob", &browser.other_site());
    for (document, media_type) in [(&html, "text/html"), (&svg, "image/svg+xml")] {
        // The same document does run where nothing prevents it.
        tab.follow_link(&browser.other_site());
        let blob =
            format!("URL.createObjectURL(new Blob([`{document}`], {{ type: '{media_type}' }}))");
        let ran = tab.evaluate(&format!(
            "new Promise((done) => document.body.append(Object.assign(document.createElement('iframe'),
                {{ src: {blob}, onload() {{ done(this.contentWindow.ran) }} }})))"
        ));
        assert_eq!(ran, true);

        for claimed in [media_type, "image/png"] {
            for url in upload("Café; 1.html", document.as_bytes(), claimed) {
                let saved = tab.follow_link(&url);
                assert_eq!(saved, Some(("Café; 1.html".into(), document.len() as u64)));
            }
        }
        for url in upload("page.html", &[GIF, document.as_bytes()].concat(), media_type) {
            assert_eq!(tab.follow_link(&url), None);
            let seen = tab.evaluate("[document.contentType, origin, 'ran' in globalThis]");
            assert_eq!(seen, json!(["image/gif", "null", false]));
        }
    }

    // The app's policy allows scripts from its own origin, where files are too.
    tab.follow_link(&origin);
    for script in [SCRIPT.to_owned(), format!("GIF89a = 1; {SCRIPT}")] {
        let [_, url] = upload("app.js", script.as_bytes(), "text/javascript");
        assert!(!loads(&tab, "script", &url));
        let worker =
            format!("navigator.serviceWorker.register('{url}').catch((error) => error.name)");
        assert_eq!(tab.evaluate(&worker), "SecurityError");
    }
    assert_eq!(tab.evaluate("'ran' in globalThis"), false);
}

/// Two and a half minutes of silence, at 8,000 samples a second.
fn wave() -> Vec<u8> {
    const SAMPLES: u32 = 1_200_000;
    let [riff, data] = [SAMPLES + 36, SAMPLES].map(u32::to_le_bytes);
    let format = b"WAVEfmt \x10\0\0\0\x01\0\x01\0\x40\x1f\0\0\x40\x1f\0\0\x01\0\x08\0data";
    [b"RIFF", &riff[..], format, &data, &vec![0x80; SAMPLES as usize]].concat()
}

#[test]
fn app_uses_files_of_another_server_and_other_sites_cannot_read_them() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(2);
    let ann = User::in_room(&cluster, "ann", ROOM);
    let s2 = cluster.web_address("s2");
    let app = browser.open("ann", &cluster.web_address("s1"));

    let image = File::new("dot.gif", GIF);
    let path = ann.path_of(ann.announce(ROOM, &image));
    Http::to(&cluster, "s2").wait_for_status(&path, |_| true);
    let url = format!("{s2}{path}");
    let put = |part: &str, body: String| {
        app.evaluate(&format!(
            "fetch('{url}/{part}', {{ method: 'PUT', body: new Uint8Array({body}) }})
                .then(async (response) => response.ok || (await response.json()).code)"
        ))
    };
    assert_eq!(put("0", PIECE_BYTES.to_string()), "invalid");
    for part in ["hashes", "0"] {
        assert_eq!(put(part, format!("{:?}", image.part(part))), true);
    }
    assert!(loads(&app, "img", &url));
    let read = format!(
        "fetch('{url}', {{ headers: {{ range: 'bytes=0-2', 'if-range': '\"other\"' }} }}).then(
            async (response) => [response.headers.has('etag'), (await response.blob()).size],
            () => 'blocked')"
    );
    assert_eq!(app.evaluate(&read), json!([true, GIF.len()]));
    assert_eq!(browser.open("eve", &browser.other_site()).evaluate(&read), "blocked");

    let (_, path) = ann.upload(ROOM, &File::new("silence.wav", wave()));
    let position = app.evaluate(&format!(
        "new Promise((done) => {{
            const audio = new Audio('{s2}{path}');
            audio.onloadedmetadata = () => (audio.currentTime = 140);
            audio.onseeked = () => done(audio.currentTime);
            audio.onerror = () => done(audio.error.message);
        }})"
    ));
    assert_eq!(position, 140);
    assert_eq!(
        app.follow_link(&format!("{url}?download")),
        Some(("dot.gif".into(), GIF.len() as u64))
    );
}
