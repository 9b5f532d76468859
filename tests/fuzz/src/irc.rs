//! Lines from IRC clients, and lines for them.

use chatty_irc::line::{BadLine, LINE_BYTES_MAX, Line, LineReader, Message};

fn read<'a>(chunks: impl Iterator<Item = &'a [u8]>) -> Vec<Result<Line, BadLine>> {
    let mut reader = LineReader::default();
    let mut lines = Vec::new();
    for chunk in chunks {
        reader.push(chunk);
        lines.extend(std::iter::from_fn(|| reader.next_line()));
    }
    lines
}

/// The first byte is the size of the chunks in which the others arrive.
pub(crate) fn lines(bytes: &[u8]) {
    let Some((size, stream)) = bytes.split_first() else { return };
    let lines = read(stream.chunks(usize::from(*size).max(1)));
    assert_eq!(lines, read([stream].into_iter()), "the chunks make no difference");
    for line in lines.iter().flatten() {
        let mut parts = line.params.iter().chain([&line.command]);
        assert!(parts.all(|part| !part.contains(['\r', '\n', '\0'])), "{line:?}");
    }
    renders_as_one_line(&String::from_utf8_lossy(stream));
}

/// Whatever a user wrote, and wherever it appears, a client gets one line with the intended command.
fn renders_as_one_line(text: &str) {
    let name = &text[..text.floor_char_boundary(100)];
    let mut out = Vec::new();
    let message = Message::new(name, "PRIVMSG").tag(name, name).tag("+key", name);
    message.param(name).text(text).render(&mut out);
    let [Ok(line)] = &read([&out[..]].into_iter())[..] else { panic!("{out:?}") };
    assert_eq!((line.command.as_str(), line.params.len()), ("PRIVMSG", 2));
    assert!(line.param(1).len() < LINE_BYTES_MAX);
}
