import { describe, expect, it } from "vitest";
import {
	anyNames,
	assignUniqueNames,
	hostNames,
	iniNames,
	labelNames,
	propertyNames,
	serverNames,
	variableNames,
} from "./names.ts";

const written = (rule: typeof hostNames, ...names: readonly string[]) =>
	assignUniqueNames(
		rule,
		names.map((name) => ({ name })),
	).map(({ safe }) => safe);

describe("names that a target can read", () => {
	it("stay unchanged if possible", () => {
		const names = ["api", "shop.api", "web-1", "a_b"];
		expect(written(hostNames, ...names)).toEqual(names);
		expect(written(serverNames, "host:web:80", "A", "a")).toEqual(["host:web:80", "A", "a"]);
		expect(written(anyNames, "a b", "a b")).toEqual(["a b", "a b"]);
	});

	it("are changed as little as possible", () => {
		expect(written(hostNames, "my shop", ".a..b.", "-m")).toEqual(["my_shop", "_a_.b_", "_m"]);
		expect(written(labelNames, "1st", "a.b")).toEqual(["_1st", "a_b"]);
		expect(written(variableNames, "db/host", "1/x")).toEqual(["DB_HOST", "_1_X"]);
		expect(written(propertyNames, "1st", "a-b")).toEqual(["n1st", "a_b"]);
		expect(written(iniNames, "a]/b=c", " a/ b")).toEqual(["a_/b_c", "_a/_b"]);
	});

	it("are all different, and an unusual name never changes another one", () => {
		const [spaced, slashed, plain] = written(serverNames, "odd 2", "odd/2", "odd_2");
		expect(plain).toBe("odd_2");
		expect(new Set([spaced, slashed, plain]).size).toBe(3);
		expect(spaced).toMatch(/^odd_2-[0-9a-f]{8}$/);
		const [upper, lower] = written(hostNames, "API", "api");
		expect(lower).toBe("api");
		expect(upper).toMatch(/^API-[0-9a-f]{8}$/);
	});

	it("are distinguished by the given text", () => {
		const same = ["n1", "n2", "n2"].map((distinction) => ({ name: "web", distinction }));
		const [first, second, third] = assignUniqueNames(serverNames, same).map(({ safe }) => safe);
		expect([first, second]).toEqual(["web", "web-n2"]);
		expect(third).toMatch(/^web-[0-9a-f]{8}$/);
	});

	it("in other scripts become different names, which depend only on the original", () => {
		const [service, shop] = written(hostNames, "服务", "商店");
		expect(service).toMatch(/^n[0-9a-f]{8}$/);
		expect(shop).not.toBe(service);
		expect(written(hostNames, "服务")).toEqual([service]);
	});

	it("are shortened and still different", () => {
		const names = written(hostNames, "x".repeat(300), `${"x".repeat(300)}y`);
		expect(new Set(names).size).toBe(2);
		for (const name of names) expect(name.length).toBeLessThanOrEqual(128);
	});
});
