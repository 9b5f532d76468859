/** Registers the service worker, which lets the app open while its server is down. */
export function register_service_worker(): void {
  // There are no service workers in private windows or without TLS. The app then needs its server to open.
  if (!("serviceWorker" in navigator)) return;
  navigator.serviceWorker.register("/worker.js").catch(() => undefined);
}
