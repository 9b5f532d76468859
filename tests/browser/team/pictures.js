// Pictures to upload.

/** One pixel that alternates between red and blue, on a screen of 64 by 64. */
export const GIF = {
  name: "lamp.gif",
  mimeType: "image/gif",
  buffer: Buffer.from(
    "47494638396140004000800000ff00000000ff21ff0b4e45545343415045322e300301000000" +
      "21f90400320000002c0000000001000100000202440100" +
      "21f90400320000002c00000000010001000002024c01003b",
    "hex",
  ),
};

/** A PNG of a black disc on this background, drawn by the user's browser. */
export async function picture(user, name, background) {
  const url = await user.page.evaluate((background) => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 640, height: 480 });
    const context = canvas.getContext("2d");
    context.fillStyle = background;
    context.fillRect(0, 0, 640, 480);
    context.fillStyle = "black";
    context.arc(320, 240, 100, 0, 2 * Math.PI);
    context.fill();
    return canvas.toDataURL();
  }, background);
  return { name, mimeType: "image/png", buffer: Buffer.from(url.split(",")[1], "base64") };
}
