// Applies the theme before the first paint: the user's choice on this device, or else the system's.
{
  const dark = matchMedia("(prefers-color-scheme: dark)");
  const paint = () => {
    let theme = null;
    try {
      theme = localStorage.getItem("chatty.theme");
    } catch {
      // Storage is blocked, so follow the system.
    }
    const isChosen = theme === "light" || theme === "dark";
    document.documentElement.dataset.theme = isChosen ? theme : dark.matches ? "dark" : "light";
  };
  paint();
  dark.addEventListener("change", paint);
  // This fires when the theme is changed in another tab.
  addEventListener("storage", paint);
}
