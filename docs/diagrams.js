// Draws the `mermaid` blocks, as GitHub does by itself. Without a network they stay readable as text.
const diagrams = document.querySelectorAll("pre > code.language-mermaid");

if (diagrams.length) {
  const script = document.createElement("script");
  script.src = "https://cdn.jsdelivr.net/npm/mermaid@11.17.2/dist/mermaid.min.js";
  script.integrity = "sha384-EOXBFmc3gx5mb+vn0vPvvGqACToJD24hhacX5Yx+8NUUQrHIle/Qi5Bg9o3zKwW2";
  script.crossOrigin = "anonymous";
  script.onload = async () => {
    mermaid.initialize({ startOnLoad: false, theme: "neutral" });
    for (const [number, code] of diagrams.entries()) {
      const { svg } = await mermaid.render(`diagram-${number}`, code.textContent);
      code.parentElement.outerHTML = `<div class="diagram">${svg}</div>`;
    }
  };
  document.head.append(script);
}
