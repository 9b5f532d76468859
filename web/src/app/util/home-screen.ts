// Detects iPhones and iPads, where only a web app on the Home Screen can notify.

/** An iPad claims to be a Mac, but a Mac has no touch screen. */
export const isIos = () =>
  /iPhone|iPad/.test(navigator.userAgent) ||
  (navigator.userAgent.includes("Macintosh") && navigator.maxTouchPoints > 1);

/** Whether the app was opened from the Home Screen, or as an installed app. */
export const isInstalled = () => matchMedia("(display-mode: standalone)").matches;

/** Whether notifications would work once the app is on the Home Screen. */
export const needsHomeScreen = () => isSecureContext && isIos() && !isInstalled();
