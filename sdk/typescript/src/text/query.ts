// Separates the operators of a search query, such as `from:ann`, from its words. Pure.

export interface SearchOperator {
  name: "from" | "in" | "has" | "before" | "after" | "on";
  /** Without quotes. It is empty while the user has typed only the name. */
  value: string;
  /** The operator as it was typed. */
  source: string;
}

/** A phrase is matched too, so that an operator inside quotes stays text. */
const TOKEN = /(?<=^|\s)(from|in|has|before|after|on):(?:([@#]?)["“„]([^"“”]*)["“”]?|( ?[@#]\S*|\S*))|"[^"]*"?/gi;

/** Returns the words and the operators of a query. The caller resolves names and dates. */
export function parseQuery(query: string): { text: string; operators: SearchOperator[] } {
  const operators: SearchOperator[] = [];
  const text = query.replace(TOKEN, (source, name?: string, sign?: string, quoted?: string, bare?: string) => {
    if (name === undefined) return source;
    operators.push({ name: name.toLowerCase() as SearchOperator["name"], value: (bare ?? `${sign ?? ""}${quoted ?? ""}`).trim(), source });
    return "";
  });
  return { text: text.replace(/\s+/g, " ").trim(), operators };
}
