import { expect, it } from "vitest";
import { type HostProvider, markPrefix } from "../../dns/host-records.ts";
import { removeCopies } from "./wildcard-copies.ts";

const name = "a.example.com";
const copy = { name, type: "A", value: "192.0.2.1" } as const;

it.each([
	["removes only the copy", { ...copy, value: "192.0.2.2" }, [copy]],
	["keeps a copy that has become a managed record", { name, type: "TXT", value: `${markPrefix}x` }, []],
] as const)("%s", async (_, other, expected) => {
	const removed: unknown[] = [];
	const provider: Pick<HostProvider, "readHosts" | "changeHosts"> = {
		readHosts: async () => [{ name, records: [copy, other], exists: true, obstacle: undefined }],
		changeHosts: async (_zone, changes) => void removed.push(...changes.flatMap(({ remove }) => remove)),
	};

	await removeCopies([copy], { id: "", name: "example.com", servers: [] }, provider as HostProvider);
	expect(removed).toEqual(expected);
});
