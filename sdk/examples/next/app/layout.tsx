import "messenger-react/styles.css";
import "./styles.css";
import { headers } from "next/headers";
import type { ReactNode } from "react";

export const metadata = { title: "Acme Chat", icons: "data:," };

export default async function Layout({ children }: { children: ReactNode }) {
  const isRightToLeft = /^(ar|fa|he|ur)\b/.test((await headers()).get("accept-language") ?? "");
  return (
    <html lang="en" dir={isRightToLeft ? "rtl" : "ltr"}>
      <body>{children}</body>
    </html>
  );
}
