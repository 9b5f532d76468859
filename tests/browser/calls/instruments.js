// Runs in each page before the app. It gives the microphone a tone and the screen a text, and listens to what is played.

export function instrument({ tone, tones }) {
  if (!navigator.mediaDevices) return;
  const probe = (window.probe = { tracks: [], denied: [], heard: {}, gaps: {}, peers: [] });
  let audio, analyser;
  const context = () => {
    audio ??= new AudioContext();
    void audio.resume();
    return audio;
  };
  const keep = (stream) => {
    probe.tracks.push(...stream.getTracks());
    return stream;
  };
  const getUserMedia = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
  navigator.mediaDevices.getUserMedia = async (wanted) => {
    if (probe.denied.some((kind) => wanted[kind])) throw new DOMException("denied", "NotAllowedError");
    const real = await getUserMedia(wanted);
    if (wanted.video) return keep(real);
    real.getTracks()[0].stop();
    const [oscillator, output] = [context().createOscillator(), context().createMediaStreamDestination()];
    oscillator.frequency.value = tone;
    oscillator.connect(new GainNode(audio, { gain: 0.3 })).connect(output);
    oscillator.start();
    return keep(output.stream);
  };
  navigator.mediaDevices.getDisplayMedia = async () => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 1280, height: 720 });
    const pen = canvas.getContext("2d");
    let top = 0;
    setInterval(
      () => {
        pen.fillStyle = "#11161c";
        pen.fillRect(0, 0, 1280, 720);
        Object.assign(pen, { fillStyle: "white", font: "24px monospace" });
        if (probe.scrolls) top += 13;
        for (let row = Math.ceil(top / 50); row * 50 < top + 720; row += 1)
          pen.fillText(
            `${row}  worker ${row ** 3} failed at ${new Date().toISOString()}`,
            40,
            row * 50 - top,
          );
      },
      probe.scrolls ? 66 : 300,
    );
    return keep(canvas.captureStream());
  };

  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(...options) {
      super(...options);
      probe.peers.push(this);
    }
  };
  const { set } = Object.getOwnPropertyDescriptor(HTMLMediaElement.prototype, "srcObject");
  Object.defineProperty(HTMLAudioElement.prototype, "srcObject", {
    set(stream) {
      set.call(this, stream);
      if (!stream) return;
      analyser ??= new AnalyserNode(context(), { fftSize: 1024, smoothingTimeConstant: 0 });
      probe.tracks.sources = [...(probe.tracks.sources ?? []), audio.createMediaStreamSource(stream)];
      probe.tracks.sources.at(-1).connect(analyser);
    },
  });
  const levels = new Float32Array(512);
  setInterval(() => {
    if (!analyser) return;
    analyser.getFloatFrequencyData(levels);
    for (const frequency of tones) {
      if (levels[Math.round((frequency * 1024) / audio.sampleRate)] < -50) continue;
      const now = Date.now();
      probe.gaps[frequency] = Math.max(probe.gaps[frequency] ?? 0, now - (probe.heard[frequency] ?? now));
      probe.heard[frequency] = now;
    }
  }, 30);
}
