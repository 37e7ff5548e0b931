import { expect, test } from "vitest";
import { FakeClock } from "../lib/env/testing/index.ts";
import { DiscoError, errorCode } from "../lib/errors.ts";
import { HttpStatusError } from "./errors.ts";
import {
	createReadCheck,
	type Filtering,
	permissionForAll,
	permissionForPrefix,
	type Requirements,
} from "./read-check.ts";

/** Returns a check whose token may read the names in `world.readable`. */
function setUp(hasToken = true) {
	const world = { readable: [] as string[], failure: undefined as Error | undefined, clock: new FakeClock() };
	const authorize = async (requests: { Resource: string; Segment: string }[]) => {
		expect(requests.map(({ Segment }) => typeof Segment)).toSatisfy(
			(types: string[]) => types.length > 0 && !types.includes("undefined"),
		);
		if (world.failure !== undefined) throw world.failure;
		return requests.map(({ Resource, Segment }) => ({
			Resource,
			Allow: world.readable.includes(`${Resource}:${Segment}`),
		}));
	};
	const check = createReadCheck({ acl: { authorize } } as never, { hasToken, clock: world.clock });

	const read = (requirements: Requirements, ...results: object[]) => {
		const next = async () =>
			({ value: [], deniesByDefault: true, ...(results.length > 1 ? results.shift() : results[0]) }) as never;
		return check
			.checkedRead("id", requirements, {}, next, (names: string[]) => names[0])
			.then(({ value }) => `[${value.join()}]`, errorCode);
	};
	return { world, check, read };
}

const keys = { entries: permissionForPrefix("/app") };
const web = {
	named: { resource: "service", names: ["web"] },
	entries: permissionForAll("node"),
	isOnlyForExistingEntries: true,
} as const;
const aclsOff = Object.assign(Object.create(HttpStatusError.prototype), {
	code: "HTTP_STATUS",
	status: 401,
	body: "ACL support disabled",
}) as DiscoError;
const filtered = { filteredByAcls: true };

test.each<[string, Requirements, string[], object, boolean, string]>([
	["without access control", keys, [], { deniesByDefault: false }, true, "[]"],
	["with entries", keys, [], { value: ["app/a"] }, true, "[app/a]"],
	["without permission", keys, ["service:app"], {}, true, "READ_DENIED"],
	["with permission for the directory", keys, ["key:app/"], {}, true, "[]"],
	["with permission for the prefix", keys, ["key:app"], filtered, true, "[]"],
	["of a readable node", { named: { resource: "node", names: ["n1"] } }, ["node:n1"], {}, true, "[]"],
	["of a hidden service", web, ["node:"], {}, true, "READ_DENIED"],
	["of a service without instances", web, ["service:web"], {}, true, "[]"],
	["of a service on hidden nodes", web, ["service:web"], filtered, true, "READ_DENIED"],
	["of a service whose nodes may be hidden", web, ["service:web"], {}, false, "READ_DENIED"],
])("a read %s", async (_, requirements, readable, result, hasToken, outcome) => {
	const { world, read } = setUp(hasToken);
	world.readable = readable;
	expect(await read(requirements, result)).toBe(outcome);
});

test("entries that are suddenly hidden do not count as deleted until the agent's cache has expired", async () => {
	const { world, read } = setUp();
	world.readable = ["key:app/a"];
	world.clock.advance(1_000);
	await read(keys, { value: ["app/a"] });
	expect(await read(keys, {})).toBe("[]");

	expect(await read(keys, filtered)).toBe("READ_DENIED");
	world.clock.advance(34_999);
	expect(await read(keys, filtered)).toBe("READ_DENIED");
	world.clock.advance(1);
	expect(await read(keys, filtered)).toBe("[]");
});

test("an empty result from before a permission was granted is read again", async () => {
	const { world, read } = setUp();
	expect(await read(keys, {})).toBe("READ_DENIED");
	world.readable = ["key:app/"];
	expect(await read(keys, {}, { value: ["app/a"] })).toBe("[app/a]");
});

test.each([
	["is rejected", new DiscoError("HTTP_STATUS", ""), {}, "[]"],
	["is rejected", new DiscoError("HTTP_STATUS", ""), filtered, "READ_DENIED"],
	["finds access control off", aclsOff, filtered, "[]"],
	["fails for now", new DiscoError("HTTP_STATUS", "", { retryable: true }), {}, "HTTP_STATUS"],
	["gets no response", new DiscoError("AGENT_UNREACHABLE", ""), {}, "AGENT_UNREACHABLE"],
])("if the check of permissions %s, only a complete result is empty", async (_, failure, result, outcome) => {
	const { world, read } = setUp();
	world.failure = failure;
	expect(await read(keys, result)).toBe(outcome);
});

test.each([
	[true, { deniesByDefault: true }, [], "complete"],
	[true, filtered, [], "READ_DENIED"],
	[true, filtered, ["node:"], "READ_DENIED"],
	[false, {}, [], "complete"],
	[false, { deniesByDefault: true }, [], "READ_DENIED"],
	[false, { deniesByDefault: true }, ["node:"], "complete"],
])("with a token: %s, %j and the permissions %j, a list is %s", async (hasToken, result, readable, outcome) => {
	const { world, check } = setUp(hasToken);
	world.readable = readable;
	expect(
		await check.requireComplete(result as Filtering, [permissionForAll("node")]).then(() => "complete", errorCode),
	).toBe(outcome);
});

test.each([
	["", [""]],
	["//app/", ["app/"]],
	["app/a", ["app/a/", "app/a"]],
])("the prefix %j needs permission on one of %j", (prefix, names) => {
	expect(permissionForPrefix(prefix).names).toEqual(names);
});

test("a read that needs no permission asks for none, and an empty result is read only once", async () => {
	const { read } = setUp();
	expect(await read({}, {}, { value: ["second"] })).toBe("[]");
	await read({}, { value: ["first"] });
	expect(await read({}, {}, { value: ["second"] })).toBe("[]");
});

test("an entry of one datacenter proves no permission in another", async () => {
	const { world, check, read } = setUp();
	world.readable = ["key:app/a"];
	check.recordEntry("id", "app/a", { datacenter: "dc2" });
	check.recordEntry("other", "app/a", {});
	expect(await read(keys, {})).toBe("READ_DENIED");

	check.recordEntry("id", "app/a", {});
	expect(await read(keys, {})).toBe("[]");
});

test("a denial names the permissions, and a check that is rejected proves nothing", async () => {
	const { world, check } = setUp(false);
	const requireAll = () =>
		check.requireComplete({ deniesByDefault: true }, [permissionForAll("node"), permissionForPrefix("a/")]);
	await expect(requireAll()).rejects.toThrow(`'node:read' on all nodes and 'key:read' on "a/"`);

	world.failure = new DiscoError("HTTP_STATUS", "");
	await expect(requireAll()).rejects.toMatchObject({ code: "READ_DENIED", cause: world.failure });
});

test("what a read has seen in one datacenter says nothing about another", async () => {
	const { world, check } = setUp();
	const readEmpty = (datacenter: string) =>
		check.checkedRead(
			"id",
			keys,
			{ datacenter },
			async () => ({ value: [], deniesByDefault: true }) as never,
			() => undefined,
		);
	world.readable = ["key:app/a"];
	check.recordEntry("id", "app/a", { datacenter: "dc1" });
	await expect(readEmpty("dc1")).resolves.toBeDefined();
	await expect(readEmpty("dc2")).rejects.toMatchObject({ code: "READ_DENIED" });
});
