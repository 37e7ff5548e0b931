import ts from "typescript";

export interface Instrumented {
	readonly code: string;
	/** The string and number literals in the code, as bytes. Many are tokens of the format that the code parses. */
	readonly words: readonly Buffer[];
}

const wordCharactersMax = 20;
const shortCircuits: ReadonlySet<ts.SyntaxKind> = new Set([
	ts.SyntaxKind.AmpersandAmpersandToken,
	ts.SyntaxKind.BarBarToken,
	ts.SyntaxKind.QuestionQuestionToken,
]);

/**
 * Adds a call of `$edge(N)` to each branch of a source file, so that the fuzzer notices inputs that reach new code.
 * `nextEdge` returns the number of the next branch.
 */
export function instrument(path: string, text: string, nextEdge: () => number): Instrumented {
	const source = ts.createSourceFile(path, text, ts.ScriptTarget.ESNext, false);
	const openings: Insertion[] = [];
	const closings: Insertion[] = [];
	const words: Buffer[] = [];

	const wrap = (node: ts.Node, before: string, after: string) => {
		openings.push({ at: node.getStart(source), text: before });
		return () => closings.push({ at: node.end, text: after });
	};

	const visitStatement = (node: ts.Statement | undefined) => {
		if (node === undefined) return;
		if (ts.isBlock(node)) {
			openings.push({ at: node.getStart(source) + 1, text: `$edge(${nextEdge()});` });
			ts.forEachChild(node, visit);
		} else {
			const close = wrap(node, `{$edge(${nextEdge()});`, "}");
			visit(node);
			close();
		}
	};

	const visitExpression = (node: ts.Expression) => {
		const close = wrap(node, `($edge(${nextEdge()}),`, ")");
		visit(node);
		close();
	};

	const visit = (node: ts.Node): void => {
		const word = wordOf(node);
		if (word !== undefined) words.push(word);
		if (ts.isTypeNode(node) || ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) return;

		if (ts.isIfStatement(node)) {
			visit(node.expression);
			visitStatement(node.thenStatement);
			visitStatement(node.elseStatement);
		} else if (ts.isIterationStatement(node, false)) {
			ts.forEachChild(node, (child) => (child === node.statement ? visitStatement(node.statement) : visit(child)));
		} else if (ts.isCaseOrDefaultClause(node)) {
			const [first] = node.statements;
			if (first !== undefined) openings.push({ at: first.getStart(source), text: `$edge(${nextEdge()});` });
			ts.forEachChild(node, visit);
		} else if (ts.isConditionalExpression(node)) {
			visit(node.condition);
			visitExpression(node.whenTrue);
			visitExpression(node.whenFalse);
		} else if (ts.isBinaryExpression(node) && shortCircuits.has(node.operatorToken.kind)) {
			visit(node.left);
			visitExpression(node.right);
		} else if (ts.isFunctionLike(node)) {
			const body = (node as ts.FunctionLikeDeclaration).body as ts.Node | undefined;
			ts.forEachChild(node, (child) => {
				if (child !== body) visit(child);
				else if (ts.isBlock(child)) visitStatement(child);
				else visitExpression(child as ts.Expression);
			});
		} else ts.forEachChild(node, visit);
	};

	visit(source);
	return { code: applyInsertions(text, [...closings, ...openings]), words };
}

interface Insertion {
	readonly at: number;
	readonly text: string;
}

/** Applies the insertions. Insertions at the same position keep their order. */
function applyInsertions(text: string, insertions: readonly Insertion[]): string {
	let code = "";
	let from = 0;
	for (const { at, text: added } of insertions.toSorted((a, b) => a.at - b.at)) {
		code += text.slice(from, at) + added;
		from = at;
	}
	return code + text.slice(from);
}

function wordOf(node: ts.Node): Buffer | undefined {
	if (ts.isStringLiteralLike(node)) {
		return node.text !== "" && node.text.length <= wordCharactersMax ? Buffer.from(node.text) : undefined;
	}
	if (!ts.isNumericLiteral(node)) return undefined;
	const value = Number(node.text);
	if (!Number.isInteger(value) || value < 0 || value > 0xffffffff) return undefined;
	const bytes = Buffer.alloc(value > 0xffff ? 4 : value > 0xff ? 2 : 1);
	bytes.writeUIntBE(value, 0, bytes.length);
	return bytes;
}
