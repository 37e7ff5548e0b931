import { expect, it } from "vitest";
import { defaultSetKey } from "../dependencies/default-protection.ts";
import { prepare } from "./testing/prepare-driver.ts";

it("serves no instance that its labels or the default set protect", async () => {
	const { createDriver, direct, ports } = await prepare();
	await createDriver().start();
	await expect.poll(ports).toEqual([1, 2]);

	await direct.kv.put(defaultSetKey, "AUTH=staff");
	await expect.poll(ports).toEqual([1]);
});

it.each([
	["after HAProxy has it", false, [1, 2, 4]],
	["even if HAProxy hangs", true, [1, 2]],
])("gives the template a new server %s", async (_, isHanging, expected) => {
	const { createDriver, register, model, ports } = await prepare();
	const driver = createDriver();
	await driver.settled(60_000);
	const { signal } = new AbortController();
	const backend = await driver.read("web", "web", signal);

	model.isHanging = isHanging;
	const portsForTemplate = backend.waiters
		.until(() => backend.lines?.includes(":4") === true, 60_000, signal)
		.then(ports);
	await register("web", 4);
	expect(await portsForTemplate).toEqual(expected);
});

it("serves no instance with a route if the token may not read the default set", async () => {
	const { createDriver, replies, ports } = await prepare();
	replies[`GET /v1/kv/${defaultSetKey}`] = 403;

	await createDriver().settled(60_000);
	expect(ports()).toEqual([1]);
});

it("changes no server until the default set is known", async () => {
	const { createDriver, replies, model } = await prepare();
	replies[`GET /v1/kv/${defaultSetKey}`] = 500;
	const driver = createDriver();
	await driver.start();

	await expect.poll(() => driver.status().Backends[0]?.Error).toContain("500");
	expect(model.log).toEqual([]);
});

it("sends another service's instances only to a process that has loaded its rules, also after a restart", async () => {
	const { createDriver, register, fileFor, dir, model, ports } = await prepare();
	await register("admin", 9);
	const first = createDriver();
	await first.settled(60_000);

	const write = await first.prepareWrite(fileFor("admin"));
	await write.before();
	dir.write("cfg", fileFor("admin"));
	write.after();
	await expect(first.beforeReload()).rejects.toThrow("a port is in use");
	await expect(first.confirm()).rejects.toMatchObject({ code: "HAPROXY_NOT_LOADED" });
	await first.settled(60_000);
	expect([write.needsReload, ports(), dir.isPrivate(".cfg.reload")]).toEqual([true, [1, 2], true]);
	await first.close();

	const second = createDriver();
	await second.settled(60_000);
	expect(ports()).toEqual([1, 2]);

	model.pid++;
	await second.confirm();
	await expect.poll(ports).toEqual([9]);
});
