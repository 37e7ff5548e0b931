import { expect, test } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { keySnapshot } from "./key-snapshot.ts";

test("keys that have changed since they were read give no snapshot", async () => {
	const client = { txn: { kv: async () => ({ committed: false, pairs: [] }) } } as never;
	const used = ["a", "b"].map((key) => ({ id: key, key })) as never;
	expect(await keySnapshot(client, silentLogger, used, () => null)).toBeUndefined();
});
