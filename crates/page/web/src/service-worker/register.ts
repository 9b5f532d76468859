/** Lets the browser keep this page for days on which its server is dead. */
export function register_service_worker(): void {
  // In a private window, or without TLS, there is no service worker. Then the page needs its server to open.
  if (!("serviceWorker" in navigator)) return;
  navigator.serviceWorker.register("/worker.js").catch(() => undefined);
}
