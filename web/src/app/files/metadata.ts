// Recognizes images that hold nothing but the picture, such as most screenshots, and can be sent as they are.

/** The chunks of a PNG that describe its pixels, colours and resolution. */
const PLAIN_CHUNK = /^(IHDR|PLTE|IDAT|IEND|tRNS|gAMA|cHRM|sRGB|iCCP|cICP|sBIT|bKGD|pHYs)$/;
/** The segments of a JPEG that do the same, from the second byte of their marker on. */
const PLAIN_SEGMENT = /^([\xc0-\xcf\xda-\xdd]|\xe0..JFIF|\xe2..ICC_PROFILE|\xee..Adobe)/s;

const textAt = (bytes: Uint8Array, at: number, length: number): string =>
  String.fromCharCode(...bytes.subarray(at, at + length));

/** Whether this is a PNG or a JPEG without metadata, and with nothing after its end. */
export function isPlainImage(bytes: Uint8Array): boolean {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (textAt(bytes, 0, 4) === "\x89PNG") {
    let at = 8;
    while (PLAIN_CHUNK.test(textAt(bytes, at + 4, 4))) at += 12 + view.getUint32(at);
    return at === bytes.length;
  }
  if (textAt(bytes, 0, 2) !== "\xff\xd8") return false;
  for (let at = 2; at >= 0 && at + 2 <= bytes.length; at = bytes.indexOf(0xff, at + 2)) {
    const marker = view.getUint16(at);
    if (marker === 0xffd9) return at + 2 === bytes.length;
    // Escaped bytes and restart markers are part of the picture.
    if (marker === 0xff00 || (marker & 0xfff8) === 0xffd0) continue;
    if (at + 4 > bytes.length || !PLAIN_SEGMENT.test(textAt(bytes, at + 1, 14))) break;
    at += view.getUint16(at + 2);
  }
  return false;
}
