//! A temporary file for an upload whose hash is not known yet. It has no name, so it can't be left behind.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use chatty_core::event::Identity;
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::file::{
    Attachment, Hash, PIECE_BYTES, Part, PieceHashes, SNIFF_BYTES, piece_hash, piece_offset,
};
use chatty_core::wire::transfer::{RefusalCode, TransferRefusal};

use super::Files;
use super::folder::Completeness;

/// A file that is written piece by piece, and then read part by part.
pub struct Spool {
    files: Files,
    file: Arc<File>,
    size: u64,
    /// Its first bytes, which give its media type.
    head: Vec<u8>,
    hashes: Vec<Hash>,
}

fn disk_failed(error: io::Error) -> TransferRefusal {
    TransferRefusal::new(RefusalCode::Unavailable, format!("the server's disk failed: {error}"))
}

impl Files {
    /// Creates a spool for a file of up to this size.
    pub async fn spool(&self, size: u64) -> Result<Spool, TransferRefusal> {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        // No message has this identity.
        let mid = Mid::new(NEXT.fetch_add(1, Ordering::Relaxed).into());
        let name = Identity { room: RoomId::new(0), account: AccountId::new(0), mid };
        let created = self.blocking(move |files| {
            let folder = &files.0.services.folder;
            let file = folder.create(&name)?;
            fs::remove_file(folder.path(&name, Completeness::Partial)).map(|()| file)
        });
        let file = Arc::new(created.await.map_err(disk_failed)?);
        Ok(Spool { files: self.clone(), file, size, head: Vec::new(), hashes: Vec::new() })
    }
}

impl Spool {
    /// Writes the next piece.
    pub async fn append(&mut self, piece: Bytes) -> Result<(), TransferRefusal> {
        let index = u32::try_from(self.hashes.len()).unwrap_or(u32::MAX);
        if index == 0 {
            self.head = piece[..piece.len().min(SNIFF_BYTES)].to_vec();
        }

        let file = self.file.clone();
        let size = self.size;
        let written = self.files.blocking(move |files| {
            // The whole file is written once more when it is stored.
            if files.space() < size + piece.len() as u64 {
                return io::Result::Ok(None);
            }
            file.write_all_at(&piece, piece_offset(index))?;
            Ok(Some(piece_hash(size, index, &piece)))
        });
        let full =
            || TransferRefusal::new(RefusalCode::NoSpace, "this server's disk is nearly full");
        self.hashes.push(written.await.map_err(disk_failed)?.ok_or_else(full)?);
        Ok(())
    }

    /// Appends the last piece, which settles the size.
    pub async fn finish(&mut self, piece: Bytes) -> Result<(), TransferRefusal> {
        self.size = self.hashes.len() as u64 * PIECE_BYTES as u64 + piece.len() as u64;
        self.append(piece).await
    }

    fn piece_hashes(&self) -> PieceHashes {
        self.hashes.iter().copied().collect()
    }

    /// The hash of the whole file.
    pub fn hash(&self) -> Hash {
        self.piece_hashes().file_hash()
    }

    /// Describes the whole file.
    pub fn attachment(&self, name: &str) -> Attachment {
        Attachment::new(name, self.size, &self.head, &self.piece_hashes())
    }

    /// Reads a piece or the hashes. There is no thumbnail.
    pub async fn read(&self, part: Part) -> Result<Vec<u8>, TransferRefusal> {
        let Part::Piece(index) = part else { return Ok(self.hashes.as_flattened().to_vec()) };
        let file = self.file.clone();
        let offset = piece_offset(index);
        let rest = usize::try_from(self.size.saturating_sub(offset)).unwrap_or(PIECE_BYTES);
        let read = self.files.blocking(move |_| {
            let mut bytes = vec![0; rest.min(PIECE_BYTES)];
            file.read_exact_at(&mut bytes, offset).map(|()| bytes)
        });
        read.await.map_err(disk_failed)
    }
}
