import { expect, test } from "vitest";
import { Overrides } from "./overrides.ts";

const instance = (container: string | undefined, service: string) => ({ container, content: { service } }) as never;

function setUp() {
	const files = new Map<string, never>();
	const store = {
		saveOverride: async (override: { key: string }) => files.set(override.key, override as never),
		removeOverride: async (key: string) => files.delete(key),
	};
	const afterRestart = () => {
		const overrides = new Overrides(store as never);
		overrides.restore([...files.values()].toReversed());
		return overrides;
	};
	return { files, afterRestart };
}

test("an operator's maintenance and weight survive a restart, and apply to no other container or service", async () => {
	const { afterRestart } = setUp();
	await afterRestart().change(instance("c1", "web"), { maintenance: "why" });
	await afterRestart().change(instance("c1", "web"), { weight: 5 });

	expect(afterRestart().find(instance("c1", "web"))).toMatchObject({ maintenance: "why", weight: 5 });
	for (const other of [instance("c2", "web"), instance("c1", "db"), instance(undefined, "web")])
		expect(afterRestart().find(other)).toBeUndefined();
});

test("nothing is stored for an ended maintenance, or for an instance without a container", async () => {
	const { files, afterRestart } = setUp();
	await afterRestart().change(instance(undefined, "web"), { weight: 5 });
	for (const maintenance of ["why", undefined]) await afterRestart().change(instance("c1", "web"), { maintenance });
	expect(files.size).toBe(0);
});
