// The JSX runtime of the built package. It marks the package's own elements, which are the only ones that its stylesheet matches.
// The host page and the application's replacement parts are therefore unaffected.

import * as runtime from "react/jsx-runtime";

function marking(create: typeof runtime.jsx): typeof runtime.jsx {
  return (type, props, key) => create(type, typeof type === "string" ? { ...(props as object), "data-messenger": "" } : props, key);
}

export const jsx = marking(runtime.jsx);
export const jsxs = marking(runtime.jsxs);
export { Fragment } from "react/jsx-runtime";
