// Chooses the colour behind a transparent image. No single colour suits both black diagrams and white logos.

/** The side of the grid of pixels that is sampled. */
const SAMPLE_PX = 128;
/** The shares of the visible pixels from which light and dark ones count. Thin dark lines matter most. */
const LIGHT_SHARE = 0.1;
const DARK_SHARE = 0.02;

/** White behind a dark image, almost black behind a light one, and grey if it has both. */
export function backdropOf(image: CanvasImageSource): string {
  const canvas = Object.assign(document.createElement("canvas"), { width: SAMPLE_PX, height: SAMPLE_PX });
  const context = canvas.getContext("2d", { willReadFrequently: true });
  if (!context) return "white";
  context.imageSmoothingEnabled = false;
  context.drawImage(image, 0, 0, SAMPLE_PX, SAMPLE_PX);
  const { data } = context.getImageData(0, 0, SAMPLE_PX, SAMPLE_PX);
  const channel = (at: number): number => (data[at] ?? 0) / 255;
  let [visible, light, dark] = [0, 0, 0];
  for (let at = 0; at < data.length; at += 4) {
    const luma = 0.3 * channel(at) + 0.59 * channel(at + 1) + 0.11 * channel(at + 2);
    const alpha = channel(at + 3);
    visible += alpha;
    if (luma > 0.75) light += alpha;
    if (luma < 0.3) dark += alpha;
  }
  if (light <= visible * LIGHT_SHARE) return "white";
  return dark <= visible * DARK_SHARE ? "#222" : "#909090";
}
