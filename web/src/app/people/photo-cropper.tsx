// Chooses a square of a picture, by dragging or with the arrow keys, and with a zoom slider.

import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { t } from "../../i18n";
import { type Region, drawRegion } from "./shrink-image";

const PREVIEW_PX = 384;
const ZOOM_MAX = 5;
/** How far each key moves the picture, as a share of the square. */
const STEPS: Record<string, [number, number]> = {
  ArrowLeft: [-0.1, 0],
  ArrowRight: [0.1, 0],
  ArrowUp: [0, -0.1],
  ArrowDown: [0, 0.1],
};

export interface Crop {
  image: ImageBitmap;
  region: Region;
}

/** The square around a point, moved to lie within the picture. By default it is the largest one in the middle. */
export function cropAround(image: ImageBitmap, zoom = 1, x = image.width / 2, y = image.height / 2): Crop {
  const side = Math.min(image.width, image.height) / zoom;
  const start = (middle: number, length: number): number =>
    Math.max(0, Math.min(length - side, middle - side / 2));
  return {
    image,
    region: { x: start(x, image.width), y: start(y, image.height), width: side, height: side },
  };
}

export function PhotoCropper({
  crop,
  onChange,
}: {
  crop: Crop;
  onChange: (crop: Crop) => void;
}): JSX.Element {
  const { image, region } = crop;
  const canvas = useRef<HTMLCanvasElement>(null);
  const pointer = useRef({ x: 0, y: 0 });
  const zoom = Math.min(image.width, image.height) / region.width;
  useLayoutEffect(() => {
    if (canvas.current) drawRegion(canvas.current, image, region, "white");
  }, [crop]);
  const move = (right: number, down: number, toZoom = zoom): void =>
    onChange(
      cropAround(
        image,
        toZoom,
        region.x + region.width * (0.5 - right),
        region.y + region.height * (0.5 - down),
      ),
    );
  return (
    <div class="cropper">
      <canvas
        ref={canvas}
        width={PREVIEW_PX}
        height={PREVIEW_PX}
        role="application"
        aria-label={t("people-crop")}
        tabIndex={0}
        onKeyDown={(event) => {
          const step = STEPS[event.key];
          if (!step) return;
          event.preventDefault();
          move(...step);
        }}
        onPointerDown={({ currentTarget, pointerId, x, y }) => {
          currentTarget.setPointerCapture(pointerId);
          pointer.current = { x, y };
        }}
        onPointerMove={({ currentTarget, pointerId, isPrimary, x, y }) => {
          if (!isPrimary || !currentTarget.hasPointerCapture(pointerId)) return;
          const side = currentTarget.clientWidth;
          move((x - pointer.current.x) / side, (y - pointer.current.y) / side);
          pointer.current = { x, y };
        }}
      />
      <small aria-hidden="true">{t("people-crop")}</small>
      <input
        type="range"
        aria-label={t("people-crop-zoom")}
        min={1}
        max={ZOOM_MAX}
        step={0.1}
        value={zoom}
        onInput={(event) => move(0, 0, event.currentTarget.valueAsNumber)}
      />
    </div>
  );
}
