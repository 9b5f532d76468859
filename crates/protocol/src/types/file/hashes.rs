//! Hashes a file's pieces, and verifies the parts of a file against the one hash in its message.
//!
//! BLAKE3 hashes its input as a binary Merkle tree, and each piece of a file is one of its
//! subtrees. The hashes of the pieces therefore combine to the ordinary hash of the whole file. A
//! receiver first checks the list of those hashes against the message ([`PieceHashes::verified`]).
//! It can then check each piece as it arrives ([`PieceHashes::matches`]).
//!
//! BLAKE3 computes the root of the tree differently from the nodes below it, whose hashes it calls
//! *chaining values*. A piece is the root only if it is the file's only piece.

use blake3::hazmat::{HasherExt as _, Mode, merge_subtrees_non_root, merge_subtrees_root};

use super::{Attachment, PIECE_BYTES, Part, piece_count, piece_offset};

/// A BLAKE3 hash or chaining value.
pub type Hash = [u8; 32];

/// Hashes the piece with this index of a file with this size.
pub fn piece_hash(file_size: u64, index: u32, piece: &[u8]) -> Hash {
    let is_whole_file = piece_count(file_size) == 1;
    // BLAKE3 can't hash these lengths as a subtree. No valid piece of a larger file has them, so
    // any hash will do.
    let is_invalid_subtree = piece.is_empty() || piece.len() > PIECE_BYTES;
    if is_whole_file || is_invalid_subtree {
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
        // An empty file has one empty piece, which `chunks` doesn't yield.
        let empty_piece = file.is_empty().then_some(file);
        let pieces = file.chunks(PIECE_BYTES).chain(empty_piece);
        (0..)
            .zip(pieces)
            .map(|(index, piece)| piece_hash(file.len() as u64, index, piece))
            .collect()
    }

    /// Decodes the bytes of a [`Part::Hashes`]. Returns `None` unless they are the hashes of
    /// `file`.
    pub fn verified(file: &Attachment, part: &[u8]) -> Option<Self> {
        let (whole_hashes, _remainder) = part.as_chunks();
        let hashes = Self(whole_hashes.to_vec());
        let has_right_length = file.part_len(Part::Hashes) == Some(part.len());
        (has_right_length && hashes.file_hash() == file.hash).then_some(hashes)
    }

    /// The contents of [`Part::Hashes`].
    pub fn as_bytes(&self) -> &[u8] {
        self.0.as_flattened()
    }

    /// The hash of the whole file.
    pub fn file_hash(&self) -> Hash {
        match child_hashes(&self.0) {
            Some((left, right)) => merge_subtrees_root(&left, &right, Mode::Hash).into(),
            // The hash of a file's only piece is already the root.
            None => subtree_hash(&self.0),
        }
    }

    /// Whether `bytes` are the right contents for this `part` of `file`. `self` must be that file's
    /// hashes.
    pub fn matches(&self, file: &Attachment, part: Part, bytes: &[u8]) -> bool {
        if file.part_len(part) != Some(bytes.len()) {
            return false;
        }

        match part {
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

/// The hashes of the left and the right child of the tree that consists of these pieces. `None` if
/// there are fewer than two pieces.
fn child_hashes(pieces: &[Hash]) -> Option<(Hash, Hash)> {
    if pieces.len() < 2 {
        return None;
    }

    // BLAKE3 gives the left child the largest power of two that leaves a piece for the right one.
    // For example, 5 pieces are split into 4 and 1, and 4 pieces into 2 and 2.
    let left_count = pieces.len().next_power_of_two() / 2;
    let (left, right) = pieces.split_at(left_count);
    Some((subtree_hash(left), subtree_hash(right)))
}

/// The chaining value of the subtree that consists of these pieces. For a single piece, this is
/// that piece's own hash.
fn subtree_hash(pieces: &[Hash]) -> Hash {
    match child_hashes(pieces) {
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
