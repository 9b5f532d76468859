//! Hashes of a file's pieces.
//!
//! BLAKE3 is a Merkle tree, and each piece is one of its subtrees. The hashes of the pieces therefore
//! combine to the ordinary hash of the whole file, so one hash in the message verifies every piece.

use blake3::hazmat::{HasherExt as _, Mode, merge_subtrees_non_root, merge_subtrees_root};

use super::{Attachment, PIECE_BYTES, Part, piece_count, piece_offset};

/// A BLAKE3 hash or chaining value.
pub type Hash = [u8; 32];

/// Hashes the piece with this index of a file with this size.
pub fn piece_hash(file_size: u64, index: u32, piece: &[u8]) -> Hash {
    // A subtree can be neither empty nor longer than its position allows.
    if piece_count(file_size) == 1 || piece.is_empty() || piece.len() > PIECE_BYTES {
        return blake3::hash(piece).into();
    }
    blake3::Hasher::new().set_input_offset(piece_offset(index)).update(piece).finalize_non_root()
}

/// The [`piece_hash`] of every piece of a file, in order.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct PieceHashes(Vec<Hash>);

impl PieceHashes {
    /// Hashes a file that is in memory.
    pub fn of(file: &[u8]) -> Self {
        let pieces = file.chunks(PIECE_BYTES).chain(file.is_empty().then_some(file));
        (0..)
            .zip(pieces)
            .map(|(index, piece)| piece_hash(file.len() as u64, index, piece))
            .collect()
    }

    /// Reads [`Part::Hashes`]. Returns `None` unless these are the hashes of that file.
    pub fn verified(file: &Attachment, part: &[u8]) -> Option<Self> {
        let hashes = Self(part.as_chunks().0.to_vec());
        let is_right = file.part_len(Part::Hashes) == Some(part.len());
        (is_right && hashes.file_hash() == file.hash).then_some(hashes)
    }

    /// The contents of [`Part::Hashes`].
    pub fn as_bytes(&self) -> &[u8] {
        self.0.as_flattened()
    }

    /// The hash of the whole file.
    pub fn file_hash(&self) -> Hash {
        match children(&self.0) {
            Some((left, right)) => merge_subtrees_root(&left, &right, Mode::Hash).into(),
            None => subtree(&self.0),
        }
    }

    /// Whether these bytes are that part of the file whose hashes these are.
    pub fn matches(&self, file: &Attachment, part: Part, bytes: &[u8]) -> bool {
        file.part_len(part) == Some(bytes.len())
            && match part {
                Part::Hashes => bytes == self.as_bytes(),
                Part::Thumbnail => {
                    file.thumbnail.is_some_and(|thumbnail| blake3::hash(bytes) == thumbnail.hash)
                }
                Part::Piece(index) => {
                    self.0.get(index as usize) == Some(&piece_hash(file.size, index, bytes))
                }
            }
    }
}

impl FromIterator<Hash> for PieceHashes {
    fn from_iter<I: IntoIterator<Item = Hash>>(hashes: I) -> Self {
        Self(hashes.into_iter().collect())
    }
}

/// The two subtrees of a node, if it has several pieces. The left one is the largest complete tree.
fn children(pieces: &[Hash]) -> Option<(Hash, Hash)> {
    let middle = (pieces.len() > 1).then(|| pieces.len().next_power_of_two() / 2)?;
    let (left, right) = pieces.split_at(middle);
    Some((subtree(left), subtree(right)))
}

fn subtree(pieces: &[Hash]) -> Hash {
    match children(pieces) {
        Some((left, right)) => merge_subtrees_non_root(&left, &right, Mode::Hash),
        None => pieces.first().copied().unwrap_or_default(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn content(len: usize) -> Vec<u8> {
        (0..len).map(|at| (at % 251) as u8).collect()
    }

    #[test]
    fn file_hash_is_plain_blake3() {
        let piece = PIECE_BYTES;
        for len in [0, 1, piece, piece + 1, 2 * piece, 3 * piece - 1, 5 * piece + 7] {
            let file = content(len);
            assert_eq!(blake3::hash(&file), PieceHashes::of(&file).file_hash(), "{len}");
        }
    }

    #[test]
    fn only_the_right_bytes_match() {
        let bytes = content(2 * PIECE_BYTES + 9);
        let hashes = PieceHashes::of(&bytes);
        let file = Attachment::new("a", bytes.len() as u64, &bytes, &hashes);
        assert_eq!(PieceHashes::verified(&file, hashes.as_bytes()), Some(hashes.clone()));
        let mut wrong = hashes.as_bytes().to_vec();
        wrong[40] ^= 1;
        for wrong in [&wrong[..], &hashes.as_bytes()[..64], &file.hash, b""] {
            assert_eq!(PieceHashes::verified(&file, wrong), None);
        }
        let pieces: Vec<&[u8]> = bytes.chunks(PIECE_BYTES).collect();
        for (index, piece) in (0..).zip(&pieces) {
            assert!(hashes.matches(&file, Part::Piece(index), piece));
            assert!(!hashes.matches(&file, Part::Piece(index + 1), piece));
            assert!(!hashes.matches(&file, Part::Piece(index), &piece[1..]));
        }
        assert!(!hashes.matches(&file, Part::Piece(2), b"ninebytes"));
    }
}
