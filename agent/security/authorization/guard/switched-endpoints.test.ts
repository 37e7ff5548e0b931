import { expect, it } from "vitest";
import { read } from "../../../datacenter/testing/test-server.ts";
import type { Result } from "../../../endpoints/endpoints.ts";
import { isAclOff, openToAll } from "../../../endpoints/index.ts";
import { aclTestSettings, startAclServer } from "../acl/testing/acl-server.ts";
import { switchEndpoints } from "./switched-endpoints.ts";

async function start() {
	const { endpoints } = await startAclServer(aclTestSettings(), {});
	const { acl, ...open } = endpoints;
	return { open: openToAll(open), all: openToAll({ ...open, acl }) };
}

it("turns access control on and off", async () => {
	const { open, all } = await start();
	const { endpoints, switchTo } = switchEndpoints(open);
	expect(isAclOff(endpoints)).toBe(true);
	await expect(endpoints.acl?.policies(read)).rejects.toMatchObject({ code: "ACL_OFF" });
	switchTo(all);
	expect(isAclOff(endpoints)).toBe(false);
	expect((await endpoints.acl?.policies(read))?.value).not.toEqual([]);
	switchTo(open);
	await expect(endpoints.acl?.policies(read)).rejects.toMatchObject({ code: "ACL_OFF" });
});

it("completes a blocked request the way the current endpoints would", async () => {
	const { open } = await start();
	let result: (value: Result<undefined>) => void = () => {};
	const slow = () => new Promise<Result<undefined>>((resolve) => (result = resolve));
	const refusing = async () => Promise.reject(new Error("refused"));
	const { endpoints, switchTo } = switchEndpoints({ ...open, kv: { ...open.kv, get: slow } });
	const waiting = endpoints.kv.get("a", { ...read, minIndex: 1, maxWaitMs: 60_000 });
	switchTo({ ...open, kv: { ...open.kv, get: refusing } });
	result({ value: undefined, index: 2, knownLeader: true, lastContactMs: 0 });
	await expect(waiting).rejects.toThrow("refused");
});
