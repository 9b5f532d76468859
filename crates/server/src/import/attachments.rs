//! Reads the files of an archive: once to check and describe each, and once more to upload it.

use std::io::{self, Read};

use chatty_archive::images::{self, SOURCE_BYTES_MAX};
use chatty_archive::{Archive, record};
use chatty_core::types::file::{
    Attachment, Dimensions, FILE_BYTES_MAX, PIECE_BYTES, Part, PieceHashes, SNIFF_BYTES, Thumbnail,
    piece_count, piece_hash,
};

/// A file whose bytes match its record.
pub(super) struct CheckedFile {
    pub(super) attachment: Attachment,
    path: String,
    hashes: PieceHashes,
    thumbnail: Option<Vec<u8>>,
}

impl CheckedFile {
    /// Hashes the file at `path`. An image gets a thumbnail unless the archive has a usable one.
    ///
    /// # Errors
    /// What is wrong with the file.
    pub(super) fn read(archive: &Archive, file: &record::File, path: &str) -> Result<Self, String> {
        if file.size > FILE_BYTES_MAX {
            return Err("files can't be larger than 8 GiB".into());
        }

        let (hashes, head) = hash_pieces(archive, path, file.size)?;
        let mut attachment = Attachment::new(&file.name, file.size, &head, &hashes);

        // Prefer the record's media type if it is valid, because the first bytes don't tell a voice
        // message from a video.
        if let Some(media_type) = &file.media_type {
            let sniffed = std::mem::replace(&mut attachment.media_type, media_type.clone());
            if attachment.validate().is_err() {
                attachment.media_type = sniffed;
            }
        }

        let found = blake3::Hash::from_bytes(attachment.hash).to_hex();
        if file.hash.as_ref().is_some_and(|hash| !hash.eq_ignore_ascii_case(&found)) {
            return Err(format!("{path} doesn't match its hash"));
        }

        let size = file.width.zip(file.height).filter(|(width, height)| *width > 0 && *height > 0);
        attachment.dimensions = size.map(|(width, height)| Dimensions { width, height });

        let mut thumbnail = file.thumbnail.as_ref().and_then(|path| {
            archive.read_file(path, |bytes| read_up_to(bytes, PIECE_BYTES + 1)).ok()
        });
        let has_usable_thumbnail = thumbnail.as_deref().and_then(Thumbnail::of).is_some();
        if !has_usable_thumbnail
            && attachment.media_type.starts_with("image/")
            && let Ok(image) =
                archive.read_file(path, |reader| read_up_to(reader, SOURCE_BYTES_MAX + 1))
        {
            let preview = images::preview(image);
            attachment.dimensions = preview.dimensions.or(attachment.dimensions);
            thumbnail = preview.thumbnail;
        }

        attachment.thumbnail = thumbnail.as_deref().and_then(Thumbnail::of);
        let thumbnail = thumbnail.filter(|_| attachment.thumbnail.is_some());
        Ok(Self { attachment, path: path.to_owned(), hashes, thumbnail })
    }

    /// Passes the hashes, the thumbnail and then each piece of the file to `send`.
    pub(super) fn upload(
        self,
        archive: &Archive,
        mut send: impl FnMut(Part, Vec<u8>) -> io::Result<()>,
    ) -> io::Result<()> {
        send(Part::Hashes, self.hashes.as_bytes().to_vec())?;
        if let Some(thumbnail) = self.thumbnail {
            send(Part::Thumbnail, thumbnail)?;
        }

        let send_piece = |index, piece| send(Part::Piece(index), piece);
        let size = self.attachment.size;
        let sent = archive.read_file(&self.path, |bytes| for_each_piece(bytes, size, send_piece));
        sent.map_err(|error| io::Error::other(error.to_string()))
    }
}

/// Returns the hashes of a file's pieces, and its first bytes, which reveal its media type.
fn hash_pieces(archive: &Archive, path: &str, size: u64) -> Result<(PieceHashes, Vec<u8>), String> {
    let mut hashes = Vec::new();
    let mut head: Vec<u8> = Vec::new();
    let hash = |index, piece: Vec<u8>| {
        hashes.push(piece_hash(size, index, &piece));
        if index == 0 {
            head.extend(piece.iter().take(SNIFF_BYTES));
        }
        Ok(())
    };

    let read = archive.read_file(path, |bytes| for_each_piece(bytes, size, hash));
    read.map_err(|error| error.to_string())?;
    Ok((PieceHashes::from_iter(hashes), head))
}

pub(super) fn read_up_to(bytes: &mut dyn Read, limit: usize) -> io::Result<Vec<u8>> {
    let mut read = Vec::new();
    bytes.take(limit as u64).read_to_end(&mut read)?;
    Ok(read)
}

/// Splits a file into pieces, and checks that it has this size.
fn for_each_piece(
    bytes: &mut dyn Read,
    size: u64,
    mut take: impl FnMut(u32, Vec<u8>) -> io::Result<()>,
) -> io::Result<()> {
    let wrong_size =
        || io::Error::other(format!("it is not {size} bytes long, as its record says"));
    let mut left = size;
    for index in 0..piece_count(size) {
        let piece = read_up_to(bytes, PIECE_BYTES)?;
        if piece.len() as u64 != left.min(PIECE_BYTES as u64) {
            return Err(wrong_size());
        }
        left -= piece.len() as u64;
        take(index, piece)?;
    }
    if read_up_to(bytes, 1)?.is_empty() { Ok(()) } else { Err(wrong_size()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pieces_must_add_up_to_the_recorded_size() {
        let pieces = |actual: usize, recorded: usize| {
            let mut lengths = Vec::new();
            let take = |_, piece: Vec<u8>| {
                lengths.push(piece.len());
                Ok(())
            };
            let result = for_each_piece(&mut &vec![0; actual][..], recorded as u64, take);
            result.ok().map(|()| lengths)
        };
        assert_eq!(pieces(0, 0), Some(vec![0]));
        assert_eq!(pieces(PIECE_BYTES + 1, PIECE_BYTES + 1), Some(vec![PIECE_BYTES, 1]));
        assert_eq!([pieces(1, 0), pieces(4, 5), pieces(6, 5)], [None, None, None]);
        assert_eq!(pieces(PIECE_BYTES + 1, PIECE_BYTES), None);
    }
}
