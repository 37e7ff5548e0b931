import { crc32 } from "../../lib/checksum/index.ts";
import { leftOutMax, type ServiceEntry, type Use } from "../../protocol/api/index.ts";
import type { Selection } from "./dependency.ts";

/** Returns the `Selector` of a filter or a prepared query. It is short, because each rejected instance repeats it. */
export function selectorFor(text: string): string {
	return crc32(Buffer.from(text)).toString(16);
}

/** Describes a use whose filter or prepared query has rejected these instances. */
export function toSelection(
	use: Use & { Selector: string },
	rejected: readonly ServiceEntry[],
	Reason: string,
): Selection {
	const leftOut = rejected
		.slice(0, leftOutMax)
		.map(({ Node, Service }) => ({ Node: Node.Node, ID: Service.ID, Reason, Selector: use.Selector }));
	return { use, leftOut };
}
