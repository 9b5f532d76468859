//! Random numbers from the operating system. They are used for IDs and keys, and to seed the
//! pseudo-random generator of the server's state machine.

/// The system gave no random numbers.
#[derive(Debug, thiserror::Error)]
#[error("cannot get random numbers from the system: {0}")]
pub struct NoRandomness(getrandom::Error);

/// Random bytes.
///
/// # Errors
/// See [`NoRandomness`].
pub fn bytes<const N: usize>() -> Result<[u8; N], NoRandomness> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(NoRandomness)?;
    Ok(bytes)
}

/// 64 random bits.
///
/// # Errors
/// See [`NoRandomness`].
pub fn bits64() -> Result<u64, NoRandomness> {
    bytes().map(u64::from_be_bytes)
}

/// 128 random bits.
///
/// # Errors
/// See [`NoRandomness`].
pub fn bits128() -> Result<u128, NoRandomness> {
    bytes().map(u128::from_be_bytes)
}

/// A random UUID (RFC 9562, version 4).
///
/// # Errors
/// See [`NoRandomness`].
pub fn uuid_v4() -> Result<u128, NoRandomness> {
    // Six bits of a UUID are fixed: four hold the version, and two hold the variant.
    const VERSION_MASK: u128 = 0b1111 << 76;
    const VERSION_4: u128 = 4 << 76;
    const VARIANT_MASK: u128 = 0b11 << 62;
    const RFC_VARIANT: u128 = 0b10 << 62;

    let random_part = bits128()? & !(VERSION_MASK | VARIANT_MASK);
    Ok(random_part | VERSION_4 | RFC_VARIANT)
}

/// 32 random bytes as 64 hexadecimal digits.
///
/// # Errors
/// See [`NoRandomness`].
pub fn hex_key() -> Result<String, NoRandomness> {
    Ok(format!("{:032x}{:032x}", bits128()?, bits128()?))
}
