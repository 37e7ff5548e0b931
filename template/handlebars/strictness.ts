// Handlebars prints nothing for a field that does not exist, and `[object Object]` for a record. Both are mistakes that
// would replace a good file, so the compiled code passes each read and each printed value through these checks.

import Handlebars from "handlebars";
import { Advice, UnknownField } from "../gotmpl/index.ts";
import { type Location, PlacedError } from "./placed-error.ts";
import { isNoData, recordFields } from "./plain.ts";
import { dataVariables } from "./syntax-mistakes.ts";

/** The helpers whose arguments may be empty on purpose. */
const testingHelpers: ReadonlySet<string> = new Set(["if", "unless", "with", "each", "and", "or", "not", "eq", "ne"]);

/** The names after `@`. Each exists only in some blocks, which a partial cannot know. */
const dataNames = [...dataVariables, "level", "partial-block", "_parent"];

/** Checks what a template and its partials read and print. */
export class Strictness {
	/** The locations of the paths that are printed as they are, and of those inside a partial. */
	readonly #printed = new WeakSet<Location>();
	readonly #inPartial = new WeakSet<Location>();
	readonly #arguments = new WeakSet<Location>();
	/** The paths such as `Tags.blue`. */
	readonly #belowTags = new WeakSet<Location>();
	/** The tags that consist of one name, by `placeKey`, because a helper gets only a copy of its location. */
	readonly #loneNames = new Set<string>();
	/** The names of the parameters that any partial gets, and the names that any partial tests. */
	readonly #passedNames = new Set<string>();
	readonly #testedNames = new Set<string>();

	/** Notes how a template uses its paths. Call it for all files before the first rendering. */
	survey(program: hbs.AST.Program, isPartial: boolean): void {
		let partialDepth = isPartial ? 1 : 0;
		const visitor = new Handlebars.Visitor();
		const { accept } = visitor;

		visitor.accept = (node: Node | undefined) => {
			if (!node) return;
			const { type, path, params = [], hash } = node;
			if (type === "MustacheStatement" && path !== undefined && params.length === 0) {
				this.#printed.add(path.loc);
				if (!path.data) this.#loneNames.add(placeKey(node.loc));
			}
			if (type === "MustacheStatement" || type === "SubExpression")
				for (const { loc } of params) this.#arguments.add(loc);
			if (type === "PathExpression" && partialDepth > 0) this.#inPartial.add(node.loc);
			if (node.parts?.at(-2) === "Tags") this.#belowTags.add(node.loc);
			// `this.name` marks an argument as an optional parameter.
			const isMarked = this.#inPartial.has(node.loc) && String(node.original).startsWith("this.");
			if (isMarked && !this.#printed.has(node.loc)) this.#testedNames.add(node.parts?.[0] ?? "");
			if (type.startsWith("Partial")) for (const { key } of hash?.pairs ?? []) this.#passedNames.add(key);

			// A block without arguments, such as `{{#name}}`, tests its own name.
			const blockName = type === "BlockStatement" && params.length === 0 ? [path] : [];
			const tested =
				testingHelpers.has(path?.original ?? "") || path?.original === "sprig_default" ? params : blockName;
			for (const each of partialDepth > 0 ? tested : []) this.#testedNames.add(each?.parts?.[0] ?? "");

			const levels = type === "DecoratorBlock" || type === "PartialBlockStatement" ? 1 : 0;
			partialDepth += levels;
			accept.call(visitor, node);
			partialDepth -= levels;
		};
		visitor.accept(program);
	}

	/** Throws if `parent` cannot have the field `name` that it lacks. A missing key of a map is no mistake. */
	checkMissing(parent: unknown, name: string, location: Location, isData: boolean): void {
		const fail = (cause: Error): never => {
			throw new PlacedError(location, `the field ${isData ? "@" : ""}${name} does not exist`, cause);
		};
		if (isData && !dataNames.includes(name)) fail(new UnknownField(name, dataNames.slice(0, 4)));
		if (isData) return;

		const fields = typeof parent === "object" ? recordFields(parent) : undefined;
		const isInPartial = this.#inPartial.has(location);
		if (isInPartial && this.#isOptionalParameter(name, fields ?? [])) return;

		const isPrinted = this.#printed.has(location);
		const hasNoSuchField = fields !== undefined || isNoData(parent) || (isPrinted && typeof parent !== "object");
		if (hasNoSuchField && dataVariables.includes(name) && !hasInOtherCase(fields ?? [], name))
			fail(new Advice(`did you mean @${name}?`));

		if (fields !== undefined || isNoData(parent)) {
			const cause = fields === undefined ? new Advice(describeNoData(name)) : new UnknownField(name, fields);
			if (!hasInOtherCase(fields ?? [], name)) cause.cause = this.#findOtherMeaning(name, location);
			fail(cause);
		}

		if (/^\d+$/.test(name)) return;
		if (Array.isArray(parent) && this.#belowTags.has(location))
			fail(new Advice(`this is a list; test for a tag with (contains ${JSON.stringify(name)} Tags)`));

		// Elements from JSON or YAML can be of mixed types, so a template may test them for a field.
		if (!isPrinted) return;
		if (Array.isArray(parent))
			fail(new Advice("this is a list, so loop over it with {{#each}}, or take one element with (index LIST 0)"));
		if (typeof parent !== "object")
			fail(
				new Advice(
					`this is a ${typeof parent}, which has no fields; write ../${name} for a field of the outer block, or use parseJSON on a text of JSON`,
				),
			);
	}

	#findOtherMeaning(name: string, location: Location): Advice | undefined {
		if (this.#arguments.has(location)) return new Advice("if it is a text, put it in quotes");
		if (this.#inPartial.has(location))
			return new Advice(`if it is an optional parameter, test it with {{#if ${name}}}`);
		return undefined;
	}

	/** Throws if a tag such as `{{key}}` calls a function, although the record's field `Key` is meant. */
	checkLoneCall(context: unknown, name: string, location: Location): void {
		const fields = typeof context === "object" && context !== null ? recordFields(context) : undefined;
		if (fields === undefined || !hasInOtherCase(fields, name) || !this.#loneNames.has(placeKey(location))) return;
		if (!Object.hasOwn(context as object, name))
			throw new PlacedError(location, `the field ${name} does not exist`, new UnknownField(name, fields));
	}

	#isOptionalParameter(name: string, fields: readonly string[]): boolean {
		if (this.#passedNames.has(name)) return true;
		return this.#testedNames.has(name) && !hasInOtherCase(fields, name);
	}

	/** Returns the text of a value, or throws if it has none. Handlebars itself would add up adjacent numbers. */
	checkPrinted(value: unknown, location: Location): string {
		const object = findObject(value);
		if (object === undefined) return String(value ?? "");

		const fields = recordFields(object)?.join(", ");
		const what = fields === undefined ? "map" : "record";
		const part = fields === undefined ? "one of its keys" : `one of its fields (${fields})`;
		const [subject, advice] =
			object === value
				? [`a ${what}`, `print ${part}, or use toJSON`]
				: [`a list of ${what}s`, `loop over it with {{#each}}, and for each element print ${part}, or use toJSON`];
		throw new PlacedError(location, `${subject} cannot be printed`, new Advice(advice));
	}
}

/** A node of the syntax tree. The types of Handlebars describe only some of the nodes that it creates. */
interface Node extends hbs.AST.Node {
	readonly path?: Node;
	readonly params?: readonly Node[];
	readonly hash?: hbs.AST.Hash;
	readonly data?: boolean;
	readonly original?: string;
	readonly parts?: readonly string[];
}

function placeKey({ source, start }: Location): string {
	return `${source ?? ""}:${start.line}:${start.column}`;
}

function hasInOtherCase(fields: readonly string[], name: string): boolean {
	return fields.some((field) => field.toLowerCase() === name.toLowerCase());
}

function describeNoData(name: string): string {
	if (name === "end") return "close a block with {{/NAME}}, and remove {{end}}";
	return 'there is no data here, and no function of this name; a field needs a record, as inside {{#each (service "web")}}';
}

/** Returns the first record or map in a value, which may be a list of lists. */
function findObject(value: unknown): object | undefined {
	if (typeof value !== "object" || value === null) return undefined;
	if (!Array.isArray(value)) return value;

	for (const element of value) {
		const found = findObject(element);
		if (found !== undefined) return found;
	}
	return undefined;
}
