/** A PostCSS plugin that makes sizes independent of the host page's root font size. */
export const withoutRem = {
  postcssPlugin: "without-rem",
  OnceExit(root) {
    const REM = /(-?[\d.]+)rem\b/g;
    root.walkDecls((node) => void (node.value = node.value.replace(REM, "calc($1 * var(--messenger-unit, 16px))")));
    root.walkAtRules((node) => void (node.params = node.params.replace(REM, (_, size) => `${size * 16}px`)));
  },
};
