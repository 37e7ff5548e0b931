import { quote } from "./format/quote.ts";
import type { NumberForms } from "./number-literal.ts";

/**
 * The node types of the syntax tree. In each node, `at` is its UTF-16 offset in the template text, which errors refer
 * to.
 */
export type Text = { readonly kind: "text"; readonly at: number; readonly text: string };
/** An action such as `{{ .Name }}`, which prints the value of its pipeline or assigns it to a variable. */
export type Action = { readonly kind: "action"; readonly at: number; readonly pipe: Pipe };

/** `if`, `with` and `range`; they differ only in how they use the value of their pipeline. */
export type Branch = {
	readonly kind: "if" | "with" | "range";
	readonly at: number;
	readonly pipe: Pipe;
	readonly body: List;
	/** The `else` part, if there is one. */
	readonly otherwise: List | undefined;
};

export type Jump = { readonly kind: "break" | "continue"; readonly at: number };

/** `{{template "name" pipe}}`. A `block` is also parsed into this node. */
export type Invocation = {
	readonly kind: "template";
	readonly at: number;
	readonly name: string;
	readonly pipe: Pipe | undefined;
};

export type Statement = Text | Action | Branch | Jump | Invocation;
export type List = readonly Statement[];

/** A sequence of commands; the value of each one is the last argument of the next. */
export type Pipe = {
	readonly kind: "pipe";
	readonly at: number;
	/** Variables that the value is assigned to, including their `$`. */
	readonly variables: readonly string[];
	/** True for `=`, false for `:=`. */
	readonly isAssignment: boolean;
	readonly commands: readonly Command[];
};

/** One stage of a pipeline: a value, or a function followed by its arguments. */
export type Command = { readonly kind: "command"; readonly at: number; readonly words: readonly Operand[] };

export type Identifier = { readonly kind: "identifier"; readonly at: number; readonly name: string };
/** A path of fields that starts at dot, such as `.a.b`. */
export type Field = { readonly kind: "field"; readonly at: number; readonly path: readonly string[] };

/** A variable with an optional path of fields, such as `$x.a.b`. `name` includes the `$`. */
export type Variable = {
	readonly kind: "variable";
	readonly at: number;
	readonly name: string;
	readonly path: readonly string[];
};

/** A path of fields that starts at the result of an operand, such as `(pipe).a.b` or `function.a`. */
export type Chain = {
	readonly kind: "chain";
	readonly at: number;
	readonly start: Operand;
	readonly path: readonly string[];
};

export type Dot = { readonly kind: "dot"; readonly at: number };
export type Nil = { readonly kind: "nil"; readonly at: number };
export type BoolLiteral = { readonly kind: "bool"; readonly at: number; readonly value: boolean };

export type NumberLiteral = {
	readonly kind: "number";
	readonly at: number;
	readonly text: string;
	readonly forms: NumberForms;
	readonly isWrittenAsFloat: boolean;
};

export type StringLiteral = {
	readonly kind: "string";
	readonly at: number;
	readonly quoted: string;
	readonly value: string;
};

export type Operand =
	| Identifier
	| Field
	| Variable
	| Chain
	| Dot
	| Nil
	| BoolLiteral
	| NumberLiteral
	| StringLiteral
	| Pipe;

export type Node = Statement | Command | Operand;

/**
 * Returns the node as source text. Text nodes are written unchanged, so that trimmed whitespace stays trimmed when the
 * result is parsed again.
 */
export function describe(node: Node): string {
	switch (node.kind) {
		case "text":
			return node.text;
		case "action":
			return `{{${describe(node.pipe)}}}`;
		case "if":
		case "with":
		case "range": {
			const otherwise = node.otherwise === undefined ? "" : `{{else}}${describeList(node.otherwise)}`;
			return `{{${node.kind} ${describe(node.pipe)}}}${describeList(node.body)}${otherwise}{{end}}`;
		}
		case "break":
		case "continue":
			return `{{${node.kind}}}`;
		case "template":
			return `{{template ${quote(node.name)}${node.pipe === undefined ? "" : ` ${describe(node.pipe)}`}}}`;
		case "pipe": {
			const target =
				node.variables.length === 0 ? "" : `${node.variables.join(", ")} ${node.isAssignment ? "=" : ":="} `;
			return target + node.commands.map(describe).join(" | ");
		}
		case "command":
			return node.words.map(describeOperand).join(" ");
		case "identifier":
			return node.name;
		case "field":
			return formatPath(node.path);
		case "variable":
			return node.name + formatPath(node.path);
		case "chain":
			return describeOperand(node.start) + formatPath(node.path);
		case "dot":
			return ".";
		case "nil":
			return "nil";
		case "bool":
			return String(node.value);
		case "number":
			return node.text;
		case "string":
			return node.quoted;
	}
}

/** Returns the source of a list of statements; see `describe`. */
export function describeList(list: List): string {
	return list.map(describe).join("");
}

function describeOperand(operand: Operand): string {
	return operand.kind === "pipe" ? `(${describe(operand)})` : describe(operand);
}

function formatPath(path: readonly string[]): string {
	return path.map((name) => `.${name}`).join("");
}

/**
 * Returns whether a template contains only whitespace. Such a definition is replaced by another one with the same name.
 */
export function isEmptyList(list: List): boolean {
	return list.every((node) => node.kind === "text" && node.text.trim() === "");
}
