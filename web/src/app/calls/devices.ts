// The microphone, the camera and the shared screen. Their tracks outlast connections, so a failover needs no new prompt.

import type { Source } from "./peer";

export class Devices {
  readonly tracks: Record<Source, MediaStreamTrack | null> = { voice: null, screen: null, camera: null };
  /** The chosen device of each kind. */
  readonly chosen: Partial<Record<MediaDeviceKind, string>> = {};
  /** Counts requests, so that a prompt that is answered late starts nothing. */
  readonly #requests: Record<Source, number> = { voice: 0, screen: 0, camera: 0 };
  /** Whether the microphone was unplugged, and no other was there. */
  #awaitsMicrophone = false;

  constructor(readonly onChange: (source: Source) => void) {
    navigator.mediaDevices.addEventListener("devicechange", this.#onDeviceChange);
  }

  readonly #onDeviceChange = (): void => {
    if (this.#awaitsMicrophone) void this.start("voice");
  };

  #open(source: Source): Promise<MediaStream> {
    const { mediaDevices: devices } = navigator;
    if (source === "screen")
      return devices.getDisplayMedia({
        video: { frameRate: 15, width: { max: 2560 }, height: { max: 1440 } },
      });
    const deviceId = this.chosen[source === "voice" ? "audioinput" : "videoinput"];
    const device = deviceId === undefined ? {} : { deviceId: { exact: deviceId } };
    return devices.getUserMedia(
      source === "voice"
        ? { audio: device }
        : { video: { ...device, width: 640, height: 360, frameRate: 24 } },
    );
  }

  /** Resolves to false if there is no such device, or the user denies it. */
  async start(source: Source): Promise<boolean> {
    this.stop(source);
    const request = this.#requests[source];
    const [track] = (await this.#open(source).catch(() => null))?.getTracks() ?? [];
    if (request !== this.#requests[source]) track?.stop();
    else if (track) {
      if (source === "screen") track.contentHint = "text";
      if (source === "voice") this.#awaitsMicrophone = false;
      track.addEventListener("ended", () => this.#onEnded(source));
      this.tracks[source] = track;
      this.onChange(source);
    }
    return track !== undefined;
  }

  #onEnded(source: Source): void {
    this.stop(source);
    if (source !== "voice") return;
    delete this.chosen.audioinput;
    this.#awaitsMicrophone = true;
    this.#onDeviceChange();
  }

  stop(source: Source): void {
    this.#requests[source] += 1;
    this.tracks[source]?.stop();
    this.tracks[source] = null;
    this.onChange(source);
  }

  close(): void {
    navigator.mediaDevices.removeEventListener("devicechange", this.#onDeviceChange);
    for (const source of Object.keys(this.tracks) as Source[]) this.stop(source);
  }
}
