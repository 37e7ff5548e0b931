import { BoundedMap } from "../../lib/collections/bounded-map.ts";

/** A name as it appears in a message without compression. */
export interface EncodedName {
	readonly text: string;
	readonly wire: Uint8Array;
	/** The name without its first label. Only the root has none. */
	readonly parent: EncodedName | undefined;
}

const root: EncodedName = { text: "", wire: Uint8Array.of(0), parent: undefined };

/** Answers repeat the same names, and encoding them label by label would take most of the encoder's time. */
const encodedNames = new BoundedMap<string, EncodedName>({ entriesMax: 10_000 });

/** Encodes a name for which `isEncodableName` is true, or the root name. */
export function encodeName(text: string): EncodedName {
	const known = text === "" ? root : encodedNames.peek(text);
	if (known !== undefined) return known;

	const dot = text.indexOf(".");
	const label = Buffer.from(dot < 0 ? text : text.slice(0, dot));
	const parent = dot < 0 ? root : encodeName(text.slice(dot + 1));
	const wire = new Uint8Array(1 + label.length + parent.wire.length);
	wire[0] = label.length;
	wire.set(label, 1);
	wire.set(parent.wire, 1 + label.length);

	const encoded = { text, wire, parent };
	encodedNames.set(text, encoded);
	return encoded;
}
