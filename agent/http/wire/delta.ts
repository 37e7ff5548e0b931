import { encodeJson, joinJsonElements } from "../../../lib/json/index.ts";
import type { JsonPieces } from "../handler/reply.ts";
import { elementText } from "./element-text.ts";

/**
 * The elements of a response, each identified by a key. `?stream&delta` compares the elements of two responses, and
 * sends only those that were added, changed or removed.
 */
export interface Elements {
	readonly items: readonly unknown[];
	/** Returns the key of a list element. Undefined for the members of an object, whose keys are their names. */
	readonly getKey?: ((item: unknown) => string) | undefined;
	/** Returns an element as JSON. */
	readonly encodeItem: (item: unknown) => string;
	/** Returns the JSON of each element by key. Sorting the keys by their bytes gives the order of the response. */
	readonly byKey: () => ReadonlyMap<string, string>;
}

export const noElements: Elements = { items: [], encodeItem: () => "", byKey: () => new Map() };

/** The key of an element, and the element as JSON. */
type Element = readonly [string, string];

/** Caches the elements of shared responses, first by their source object and then by view. */
const sharedElements = new WeakMap<object, Map<string, Elements>>();

/**
 * Returns the elements of a response, or undefined if they have no keys, in which case no delta can be computed. All
 * streams that share a response get the same object.
 */
export function keyedElements(pieces: JsonPieces): Elements | undefined {
	const { shared } = pieces;
	if (shared === undefined) return createElements(pieces);

	const byView = sharedElements.get(shared.source) ?? new Map<string, Elements>();
	sharedElements.set(shared.source, byView);
	const elements = byView.get(shared.view) ?? createElements(pieces);
	if (elements !== undefined) byView.set(shared.view, elements);
	return elements;
}

function createElements({ items, encode, open, getKey }: JsonPieces): Elements | undefined {
	if (open === "[" && getKey === undefined) return items.length === 0 ? noElements : undefined;

	const encodeItem = (item: unknown) => elementText(item, encode);
	let texts: ReadonlyMap<string, string> | undefined;
	const byKey = () => {
		// For an object, the key of each member is its name.
		texts ??= new Map(
			items.map((item) => (open === "{" ? splitMember(encodeItem(item)) : [getKey?.(item) ?? "", encodeItem(item)])),
		);
		return texts;
	};

	return { items, getKey: open === "{" ? undefined : getKey, encodeItem, byKey };
}

/** Splits `"name":value` into name and value. */
function splitMember(text: string): readonly [string, string] {
	const end = /^"(?:[^"\\]|\\.)*"/.exec(text)?.[0].length ?? 0;
	return [String(JSON.parse(text.slice(0, end))), text.slice(end + 1)];
}

/** Returns all elements as a JSON object. */
export function snapshotJson(elements: Elements): string {
	return objectJson([...elements.byKey()]);
}

/**
 * Caches the last delta that was computed from each response. Streams for the same query usually need the same delta.
 */
const lastDeltas = new WeakMap<Elements, { readonly after: WeakRef<Elements>; readonly json: string | undefined }>();

/** Returns the differences as JSON, or undefined if there are none. */
export function deltaJson(before: Elements, after: Elements): string | undefined {
	const cached = lastDeltas.get(before);
	if (cached?.after.deref() === after) return cached.json;

	const json = computeDelta(before, after);
	lastDeltas.set(before, { after: new WeakRef(after), json });
	return json;
}

function computeDelta(before: Elements, after: Elements): string | undefined {
	const inPlace = changedInPlace(before, after);
	if (inPlace !== undefined) return inPlace.length === 0 ? undefined : formatDelta([], inPlace, []);

	const [oldTexts, newTexts] = [before.byKey(), after.byKey()];
	const added: Element[] = [];
	const changed: Element[] = [];
	for (const element of newTexts) {
		const previous = oldTexts.get(element[0]);
		if (previous === undefined) added.push(element);
		else if (previous !== element[1]) changed.push(element);
	}

	const removed = [...oldTexts.keys()].filter((key) => !newTexts.has(key));
	return added.length + changed.length + removed.length === 0 ? undefined : formatDelta(added, changed, removed);
}

/**
 * The fast path for a delta. Returns the changed elements if both responses have the same keys in the same order, and
 * undefined otherwise. Most elements of a long list are the same objects as before, so they need not be encoded or put
 * into a map.
 */
function changedInPlace(before: Elements, after: Elements): readonly Element[] | undefined {
	const { getKey } = after;
	if (getKey === undefined || before.getKey === undefined || before.items.length !== after.items.length)
		return undefined;

	const changed: Element[] = [];
	for (const [at, item] of after.items.entries()) {
		const previous = before.items[at];
		if (previous === item) continue;

		const key = getKey(item);
		if (before.getKey(previous) !== key) return undefined;
		const text = after.encodeItem(item);
		if (before.encodeItem(previous) !== text) changed.push([key, text]);
	}

	return changed;
}

function formatDelta(added: readonly Element[], changed: readonly Element[], removed: readonly string[]): string {
	return `{"Added":${objectJson(added)},"Changed":${objectJson(changed)},"Removed":${encodeJson(removed)}}`;
}

function objectJson(members: readonly Element[]): string {
	const texts = members.map(([key, text]) => `${encodeJson(key)}:${text}`);
	const pretty = false;
	return joinJsonElements("{", "}", texts, pretty, 0);
}
