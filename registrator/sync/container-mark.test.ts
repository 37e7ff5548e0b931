import { expect, test } from "vitest";
import type { ServiceSource } from "../mapping/service-source.ts";
import { findOwnedContainerName, withContainerMark } from "./container-mark.ts";

function mark(meta: Readonly<Record<string, string>>) {
	const source = async () => ({ services: [{ id: "api", meta }], warnings: ["earlier"] });
	return withContainerMark(source as unknown as ServiceSource, "m1")({ name: "web" } as never, undefined);
}
const pairs = (count: number) => Object.fromEntries(Array.from({ length: count }, (_, at) => [`key${at}`, ""]));

test.each([{}, { disco_container: "m2:db" }, pairs(63)])("the mark names the real container (%#)", async (meta) => {
	expect(await mark(meta)).toEqual({
		services: [{ id: "api", meta: { ...meta, disco_container: "m1:web" } }],
		warnings: ["earlier"],
	});
});

test("a service whose Meta is full stays valid, and gets a warning", async () => {
	expect(await mark(pairs(64))).toEqual({
		services: [{ id: "api", meta: pairs(64) }],
		warnings: ["earlier", expect.stringContaining("cannot add the Meta key disco_container to service api")],
	});
});

test.each([
	["m1", { id: "custom", mark: "m1:web" }, false, "web"],
	["m1", { id: "custom", mark: "m1:web" }, true, undefined],
	["m1", { id: "custom", mark: "m10:web" }, false, undefined],
	["m1", { id: "custom", mark: "m1:2375:web" }, false, undefined],
	["m1:2375", { id: "custom", mark: "m1:2375:web" }, false, "web"],
	["m1", { id: "custom", mark: "m10" }, false, undefined],
	["", { id: "custom", mark: ":web" }, false, undefined],
	["m1", { id: "custom" }, false, undefined],
	["m1", { id: "m1:web:80" }, false, "web"],
	["m1", { id: "m2:web:80" }, false, undefined],
])("for the owner %j, the entry %j (compat: %s) belongs to the container %s", (owner, entry, compat, expected) => {
	expect(findOwnedContainerName(owner, entry as never, compat)).toBe(expected);
});
