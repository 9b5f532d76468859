// One WebRTC connection to the current server. Its media sections are those that `crates/media/src/browser.rs` expects.

export const SOURCES = ["voice", "screen", "camera"] as const;
export type Source = (typeof SOURCES)[number];

const VOICE_SLOTS = 4;
export const CAMERA_SLOTS = 9;
const ENCODINGS: Record<Source, (RTCRtpEncodingParameters & { scalabilityMode?: string })[]> = {
  voice: [{ maxBitrate: 32_000 }],
  // With three temporal layers, a viewer on a weak link can get every fourth frame.
  screen: [{ maxBitrate: 1_500_000, scalabilityMode: "L1T3" }],
  camera: [
    { rid: "l", scaleResolutionDownBy: 2, maxBitrate: 150_000 },
    { rid: "h", maxBitrate: 600_000 },
  ],
};
/** The level from which someone counts as speaking, and for how long after their last packet. */
const SPEAKING_LEVEL = 0.01;
const SPEAKING_MS = 500;

let lastAttempt = 0;

export class Peer {
  readonly attempt = (lastAttempt += 1);
  readonly connection = new RTCPeerConnection({ bundlePolicy: "max-bundle" });
  readonly #senders = SOURCES.map(
    (source) =>
      this.#add(source === "voice" ? "audio" : "video", {
        direction: "sendonly",
        sendEncodings: ENCODINGS[source],
      }).sender,
  );
  readonly voices = this.#slots("audio", VOICE_SLOTS);
  /** The screen, then the cameras. */
  readonly videos = this.#slots("video", 1 + CAMERA_SLOTS).map(({ track }) => new MediaStream([track]));
  /** Where the server says that it can be reached, such as `192.0.2.1:7400 (UDP)`. Empty until it has answered. */
  addresses: string[] = [];
  readonly #offer = this.connection.createOffer();

  #add(kind: "audio" | "video", options: RTCRtpTransceiverInit): RTCRtpTransceiver {
    const transceiver = this.connection.addTransceiver(kind, options);
    const codecs = RTCRtpReceiver.getCapabilities(kind)?.codecs ?? [];
    // The server adds redundant audio for its listeners, and takes none from speakers.
    const wanted =
      options.direction === "recvonly" ? /^audio\/red$|\/(opus|vp8|rtx)$/i : /\/(opus|vp8|rtx)$/i;
    transceiver.setCodecPreferences(codecs.filter(({ mimeType }) => wanted.test(mimeType)));
    return transceiver;
  }

  #slots(kind: "audio" | "video", count: number): RTCRtpReceiver[] {
    return Array.from({ length: count }, () => this.#add(kind, { direction: "recvonly" }).receiver);
  }

  /** The server learns the browser's addresses from its packets, so the offer waits for no candidates. */
  async offer(): Promise<string> {
    const offer = await this.#offer;
    await this.connection.setLocalDescription(offer);
    return offer.sdp ?? "";
  }

  async accept(answer: string): Promise<void> {
    const candidates = answer.matchAll(/^a=candidate:\S+ \d+ (\w+) \d+ (\S+) (\d+)/gm);
    const named = [...candidates].map(
      ([, protocol = "", host = "", port = ""]) =>
        `${host.includes(":") ? `[${host}]` : host}:${port} (${protocol.toUpperCase()})`,
    );
    this.addresses = [...new Set(named)];
    // Silence then costs almost nothing.
    const sdp = answer.replaceAll("useinbandfec=1", "useinbandfec=1;usedtx=1");
    await this.connection.setRemoteDescription({ type: "answer", sdp });
  }

  send(source: Source, track: MediaStreamTrack | null): void {
    // It fails only if the connection is closed.
    this.#senders[SOURCES.indexOf(source)]?.replaceTrack(track).catch(() => undefined);
  }

  /** The contributing sources of those who are speaking. */
  speakers(): number[] {
    const now = performance.timeOrigin + performance.now();
    return this.voices.flatMap((receiver) => {
      const [packet] = receiver.getSynchronizationSources();
      const isSpeaking =
        packet && (packet.audioLevel ?? 0) > SPEAKING_LEVEL && now - packet.timestamp < SPEAKING_MS;
      const newest = receiver.getContributingSources().sort((a, b) => b.timestamp - a.timestamp)[0];
      return isSpeaking && newest ? newest.source : [];
    });
  }
}
