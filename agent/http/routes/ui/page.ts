import { type Encodable, encodeJson } from "../../../../lib/json/index.ts";

/** Values for the expressions in `index.html`. Missing names count as false. */
export type PageData = Readonly<Record<string, Encodable>>;

/**
 * A parsed section of the page:
 *
 * - `text`: literal text.
 * - `value`: `{{.Name}}`, or `{{.}}` if `name` is empty.
 * - `json`: `{{jsonEncode .}}`.
 * - `if`, `range`: a block, with its body up to `{{end}}`.
 */
type Piece =
	| { readonly kind: "text"; readonly text: string }
	| { readonly kind: "value"; readonly name: string }
	| { readonly kind: "json" }
	| { readonly kind: "if" | "range"; readonly name: string; readonly body: readonly Piece[] };

const expressionPattern = /\{\{-?\s*(.*?)\s*-?\}\}/;

/**
 * Evaluates the template expressions that the `index.html` of Consul's UI uses: `{{.Name}}`, `{{jsonEncode .}}`,
 * `{{if .Name}}...{{end}}` and `{{range .Name}}...{{.}}...{{end}}`. Other expressions are left unchanged, because they
 * may be part of the page's text.
 */
export function renderPage(html: string, data: PageData): string {
	// The pattern has a capture group, so `parts` alternates between text and the code inside `{{ }}`. `originals` holds
	// each expression together with its braces.
	const parts = html.split(new RegExp(expressionPattern, "g"));
	const originals = html.match(new RegExp(expressionPattern, "g")) ?? [];
	let at = 0;

	/** Parses pieces up to the next `{{end}}`, or to the end of the page. */
	function parseUntilEnd(): readonly Piece[] {
		const pieces: Piece[] = [];
		while (at < parts.length) {
			const part = parts[at] ?? "";
			const isText = at % 2 === 0;
			const original = originals[(at - 1) / 2] ?? "";
			at++;

			if (isText) pieces.push({ kind: "text", text: part });
			else if (part === "end") return pieces;
			else pieces.push(parseExpression(part, original));
		}
		return pieces;
	}

	function parseExpression(code: string, original: string): Piece {
		if (code === "jsonEncode .") return { kind: "json" };
		const [, block, name = ""] = /^(?:(if|range)\s+)?\.(\w*)$/.exec(code) ?? [];
		if (block === "if" || block === "range") return { kind: block, name, body: parseUntilEnd() };
		return /^\.\w*$/.test(code) ? { kind: "value", name } : { kind: "text", text: original };
	}

	return renderPieces(parseUntilEnd(), data, data);
}

/** Renders a list of pieces. `current` is the value of `{{.}}`. */
function renderPieces(pieces: readonly Piece[], data: PageData, current: Encodable): string {
	return pieces.map((piece) => renderPiece(piece, data, current)).join("");
}

function renderPiece(piece: Piece, data: PageData, current: Encodable): string {
	if (piece.kind === "text") return piece.text;
	if (piece.kind === "json") return encodeJson(current, true);

	const value = piece.name === "" ? current : data[piece.name];
	if (piece.kind === "value") return formatValue(value);
	if (piece.kind === "if") return isTrue(value) ? renderPieces(piece.body, data, current) : "";
	return Array.isArray(value) ? value.map((item: Encodable) => renderPieces(piece.body, data, item)).join("") : "";
}

function formatValue(value: Encodable | undefined): string {
	return typeof value === "string" || typeof value === "number" || typeof value === "boolean" ? String(value) : "";
}

function isTrue(value: Encodable | undefined): boolean {
	return Array.isArray(value) ? value.length > 0 : Boolean(value);
}
