import { describe, expect, it } from "vitest";
import { withoutPause } from "../../../../../lib/async/steps.ts";
import { fakeRandom } from "../../../../../lib/env/testing/index.ts";
import { read, write } from "../../../../datacenter/testing/test-server.ts";
import type { AclEndpoints } from "../../../../endpoints/acl-endpoints.ts";
import { anonymousToken, globalManagement } from "../../../policy/index.ts";
import type { PrimaryDatacenter } from "../context.ts";
import { policy, role, startAclServer, token } from "../testing/acl-server.ts";
import { diffRecords } from "./difference.ts";

/** Starts a server in the primary datacenter `dc1`, and one in `dc2` that replicates from it. */
async function startDatacenters(fields: Partial<PrimaryDatacenter> = {}) {
	const first = await startAclServer();
	const { clock } = first;
	const primary = { name: "dc1", endpoints: () => first.acl, token: () => "", replicatesTokens: true, ...fields };
	const options = { fakeClock: clock, random: fakeRandom(2), datacenter: "dc2" };
	const second = await startAclServer({ primary, initialManagement: "" }, {}, options);
	const pass = () => clock.advanceAsync(3_000);
	await pass();
	return { clock, primary: first.acl, acl: second.acl, pass };
}

const names = async (acl: AclEndpoints) => (await acl.policies(read)).value.map(({ name }) => name);

it("compares long lists in steps", () => {
	const records = Array.from({ length: 5_000 }, (_, at) => ({ id: `${at}`, createIndex: 1, modifyIndex: at }));
	const compared = {
		idOf: ({ id }: { readonly id: string }) => id,
		toLocalRecord: (each: (typeof records)[0]) => each,
	};
	const there = records.slice(1);
	const steps = () => diffRecords(records.slice(0, -1), there, { ...compared, copied: new Map() });
	const { changed, deleted, indexes } = withoutPause(steps());
	expect([changed, deleted, indexes.size]).toEqual([[{ id: "4999" }], [records[0]], 4_999]);
	expect([...steps()].length).toBeGreaterThan(4);
});

describe("a datacenter that is not the primary one", () => {
	it("has the policies, roles and global tokens of the primary one", async () => {
		const { primary, acl, pass } = await startDatacenters();
		expect(await names(acl)).toEqual(await names(primary));
		expect((await acl.token(anonymousToken.accessorId, read)).value).toMatchObject({ secretId: "anonymous" });
		const made = await primary.setPolicy(policy("p", { rules: 'operator = "read"' }), write);
		await primary.setRole(role("r", { policies: [{ name: "p" }] }), write);
		const global = await primary.setToken(token({ roles: [{ name: "r" }], expiresAfterMs: 90_000 }), true, write);
		const local = await primary.setToken(token({ local: true }), true, write);
		await pass();
		expect((await acl.policy({ name: "p" }, read)).value).toMatchObject({ id: made.id, rules: 'operator = "read"' });
		const copy = (await acl.token(global.accessorId, read)).value;
		expect(copy).toEqual({ ...global, createIndex: copy?.createIndex, modifyIndex: copy?.modifyIndex });
		expect((await acl.token(local.accessorId, read)).value).toBeUndefined();
		expect(await acl.replication(read)).toMatchObject({ enabled: true, running: true, sourceDatacenter: "dc1" });
	});

	it("follows changes, deletions and exchanged names", async () => {
		const { primary, acl, pass } = await startDatacenters();
		const [a, b] = [await primary.setPolicy(policy("a"), write), await primary.setPolicy(policy("b"), write)];
		await primary.setPolicy(policy("c"), write);
		await pass();
		await primary.setPolicy({ ...a, name: "x" }, write);
		await primary.setPolicy({ ...b, name: "a" }, write);
		await primary.setPolicy({ ...a, name: "b" }, write);
		await primary.deletePolicy((await primary.policy({ name: "c" }, read)).value?.id ?? "", write);
		await pass();
		expect(await names(acl)).toEqual(await names(primary));
		expect((await acl.policy({ name: "a" }, read)).value?.id).toBe(b.id);
	});

	it("writes local tokens itself, and everything else in the primary one", async () => {
		const { primary, acl, pass } = await startDatacenters();
		const local = await acl.setToken(token({ local: true }), true, write);
		await acl.setPolicy(policy("p"), write);
		const global = await acl.setToken(token({ policies: [{ name: "p" }] }), true, write);
		expect((await primary.token(local.accessorId, read)).value).toBeUndefined();
		expect((await primary.token(global.accessorId, read)).value).toEqual(global);
		await pass();
		expect((await acl.token(local.accessorId, read)).value).toEqual(local);
		await acl.deleteToken(global.accessorId, write);
		await acl.deleteToken(local.accessorId, write);
		await pass();
		expect((await acl.token(global.accessorId, read)).value).toBeUndefined();
		expect((await acl.token(local.accessorId, read)).value).toBeUndefined();
	});

	it("reads the rules of changed policies only, if the lists have none, as Consul's", async () => {
		const { acl: first, clock } = await startAclServer();
		const reads: string[] = [];
		const endpoints = (): AclEndpoints => ({
			...first,
			async policies(options) {
				const result = await first.policies(options);
				return { ...result, value: result.value.map((each) => ({ ...each, rules: "" })) };
			},
			async policy(key, options) {
				const result = await first.policy(key, options);
				reads.push(result.value?.name ?? "");
				return result;
			},
		});
		const p = await first.setPolicy(policy("p", { rules: 'operator = "read"' }), write);

		await first.setPolicy(policy("q", { rules: 'keyring = "read"' }), write);
		const { acl, clock: ownClock } = await startDatacenters({ endpoints });
		expect(reads).toEqual(expect.arrayContaining(["p", "q"]));

		reads.length = 0;
		await first.setPolicy({ ...p, rules: 'operator = "write"' }, write);
		await clock.advanceAsync(3_000);
		await ownClock.advanceAsync(3_000);
		expect(reads).toEqual(["p"]);
		expect((await acl.policy({ name: "p" }, read)).value?.rules).toBe('operator = "write"');
		expect((await acl.policy({ name: "q" }, read)).value?.rules).toBe('keyring = "read"');
	});

	it("looks up global tokens in the primary one if they are not copied, and seldom asks about an unknown secret", async () => {
		const first = await startAclServer();
		const asked: string[] = [];
		const endpoints = (): AclEndpoints => ({
			...first.acl,
			expandedToken(accessorId, options) {
				asked.push(options.token);
				return first.acl.expandedToken(accessorId, options);
			},
		});
		const { acl, clock } = await startDatacenters({ endpoints, replicatesTokens: false });
		const own = async (secret: string) => (await acl.ownToken({ ...read, token: secret })).value?.accessorId;
		const global = await first.acl.setToken(token(), true, write);
		const local = await acl.setToken(token({ local: true }), true, write);

		expect([await own(global.secretId), await own(local.secretId)]).toEqual([global.accessorId, local.accessorId]);
		expect(asked).toEqual([global.secretId]);
		expect((await acl.token(global.accessorId, read)).value).toEqual(global);
		expect((await acl.expandedToken(global.accessorId, read)).value?.token).toEqual(global);

		asked.length = 0;
		expect(await Promise.all([own("x"), own("x")])).toEqual([undefined, undefined]);
		expect(await own("x")).toBeUndefined();
		expect(asked).toEqual(["x"]);

		await clock.advanceAsync(2_000);
		await own("x");
		expect(asked).toEqual(["x", "x"]);
	});

	it("refuses hidden secrets, and reports why", async () => {
		const hide = (endpoints: AclEndpoints): AclEndpoints => ({
			...endpoints,
			async tokens(filter, options) {
				const result = await endpoints.tokens(filter, options);
				return { ...result, value: result.value.map((each) => ({ ...each, secretId: "<hidden>" })) };
			},
		});
		const first = await startAclServer();
		const { acl } = await startDatacenters({ endpoints: () => hide(first.acl) });
		expect((await acl.tokens({}, read)).value).toEqual([]);
		expect((await acl.policy({ id: globalManagement.id }, read)).value).toBeDefined();
		expect((await acl.replication(read)).lastError).toContain("the replication token needs acl:write");
	});

	it("tries again after an outage", async () => {
		let isReachable = false;
		const first = await startAclServer();
		const endpoints = () => {
			if (isReachable) return first.acl;
			throw new Error("no path to datacenter");
		};
		const { acl, clock } = await startDatacenters({ endpoints });
		expect(await names(acl)).toEqual([]);
		isReachable = true;
		await clock.advanceAsync(60_000);
		expect(await names(acl)).toEqual(await names(first.acl));
	});
});

it("only the primary datacenter may have an auth method that creates global tokens", async () => {
	const { acl } = await startDatacenters();
	await expect(acl.setAuthMethod({ tokenLocality: "global" } as never, write)).rejects.toThrow("primary datacenter");
});
