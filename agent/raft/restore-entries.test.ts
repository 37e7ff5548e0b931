import { expect, it } from "vitest";
import { encodeRestoreEntries, RestoreAssembler } from "./restore-entries.ts";
import { bytes } from "./testing/shared-tests.ts";

it("reports a snapshot whose pieces were discarded by a new leadership", () => {
	const gathering = new RestoreAssembler();
	const [begin = bytes(""), piece = bytes(""), end = bytes("")] = encodeRestoreEntries({
		pieces: [bytes("x")],
		newestIndex: 9,
	});
	expect([begin, piece].map((command) => gathering.add(command))).toEqual([undefined, undefined]);
	gathering.abandon();
	expect([piece, end].map((command) => gathering.add(command))).toEqual([undefined, "discarded"]);
});
