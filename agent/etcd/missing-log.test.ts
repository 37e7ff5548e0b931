import { expect, test } from "vitest";
import { fakeRandom } from "../../lib/env/testing/index.ts";
import { errorCode } from "../../lib/errors.ts";
import { requireHead } from "./missing-log.ts";
import { prepareLog } from "./prepare-log.ts";

const keys = { format: "format", head: "head", survivor: "survivor" } as never;

/** An etcd with the few operations that opening a log needs. */
function fakeEtcd() {
	const stored = new Map<string, { value: Uint8Array }>();
	type Operation = { readonly type: string; readonly key: string; readonly value: Uint8Array };
	const transact = async ({ compare = [], success }: { compare?: Operation[]; success: Operation[] }) => {
		const operations = compare.some(({ key }) => stored.has(key)) ? [] : success;
		for (const { type, key, value } of operations) if (type === "put") stored.set(key, { value });
		return { read: operations.map(({ key }) => [stored.get(key)]) };
	};
	const options = { client: { transact } as never, prefix: "p", datacenter: "dc1", random: fakeRandom(1) };
	const open = (id?: string) => prepareLog({ ...options, knownLog: id === undefined ? id : { id, path: "" } }, keys);
	return { stored, open };
}

test.each([
	["a server that has used the log", true, []],
	["a new server, while another one still has the state", false, ["survivor"]],
	["a new server, if only a part is gone", false, ["head"]],
])("after etcd has lost the log, no empty one is begun by %s", async (_, isKnown, remaining) => {
	const { stored, open } = fakeEtcd();
	for (const key of remaining) stored.set(key, { value: new Uint8Array() });

	expect(await open(isKnown ? "id" : undefined).catch(errorCode)).toBe("LOG_MISSING");
	expect([...stored.keys()]).toEqual(remaining);
});

test("a server continues only with the log that it has used", async () => {
	const { stored, open } = fakeEtcd();
	const id = await open();
	expect([await open(id), await open("other").catch(errorCode)]).toEqual([id, "LOG_MISSING"]);

	const found = Object.fromEntries(stored);
	const check =
		(logId: string, lost = {}) =>
		() =>
			requireHead(keys, logId, { ...found, ...lost } as never);
	expect(check(id)).not.toThrow();
	for (const refused of [check("other"), check(id, { head: undefined }), check(id, { format: undefined })])
		expect(refused).toThrow("keep this server running");
});
