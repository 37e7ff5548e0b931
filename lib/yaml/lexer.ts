import { Lexer } from "yaml";

type LexerStep = (this: LexerState) => Generator<string, unknown>;

/** The private members of the package's lexer that we adjust. Its version is pinned, and yaml.test.ts covers each. */
interface LexerState {
	/** The indentation that the next line needs to continue the current value. */
	indentNext: number;
	/** Whether the token of a `|` or `>` block includes the blank lines at its end. */
	blockScalarKeep: boolean;
	parseBlockScalar: LexerStep;
	parseFlowCollection: LexerStep;
	parseLineStart: LexerStep;
	parseQuotedScalar: LexerStep;
	pushIndicators: LexerStep;
	getLine(): string | null;
	peek(length: number): string;
}

/**
 * Splits a text into tokens. As in Go, quoted strings and `[...]` can continue at any indentation, and `[cat, -]` is a
 * list of two strings. The specification forbids both, but Compose files that work rely on them.
 */
export function lex(text: string): Iterable<string> {
	const lexer = new Lexer();
	const state = lexer as unknown as LexerState;
	const { parseBlockScalar, parseLineStart, pushIndicators } = state;
	state.parseFlowCollection = atAnyIndentation(state.parseFlowCollection);
	state.parseQuotedScalar = atAnyIndentation(state.parseQuotedScalar, withPortableEscapes);

	state.pushIndicators = function* () {
		return /^-[,\]}]/.test(this.peek(2)) ? 0 : yield* pushIndicators.call(this);
	};

	// The package would take the indentation of a comment such as `#old` for that of the value on the next line.
	state.parseLineStart = function* () {
		const { indentNext } = this;
		const isComment = /^ *#/.test(this.getLine() ?? "");
		const next = yield* parseLineStart.call(this);
		if (isComment) this.indentNext = indentNext;
		return next;
	};

	// The package would drop final lines of spaces that belong to a block with an explicit indentation, such as `|2`.
	state.parseBlockScalar = function () {
		this.blockScalarKeep = true;
		return parseBlockScalar.call(this);
	};

	return lexer.lex(text);
}

function atAnyIndentation(step: LexerStep, rewrite = (token: string) => token): LexerStep {
	return function* () {
		const { indentNext } = this;
		this.indentNext = 0;

		const tokens = step.call(this);
		let next = tokens.next();
		for (; next.done !== true; next = tokens.next()) yield rewrite(next.value);

		this.indentNext = indentNext;
		return next.value;
	};
}

/**
 * Rewrites the two escapes that the package reads differently from Go: it rejects `\'`, and it loses a line break if
 * empty lines follow a backslash at the end of a line. The number of lines stays the same.
 */
function withPortableEscapes(token: string): string {
	if (!token.startsWith('"')) return token;

	return token.replace(/\\(?:\n[ \t\n]*|.)/gs, (sequence) => {
		if (sequence[1] === "\n") return `\\\n${"\\n\\\n".repeat(sequence.split("\n").length - 2)}`;
		return sequence === "\\'" ? "'" : sequence;
	});
}
