import { expect, it } from "vitest";
import { findOwnServerId } from "./lost-node-id.ts";

const server = (id: string, address: string) => ({ id, address, voter: true });
const three = [server("a", "10.0.0.1:8300"), server("b", "10.0.0.2:8300"), server("c", "10.0.0.3:8300")];

it("is the only server, whatever its address is now, or the one with this address", () => {
	expect(findOwnServerId([], "10.0.0.2:8300", "node-id")).toBeUndefined();
	expect(findOwnServerId([server("a", "10.0.0.1:8300")], "10.0.0.9:8300", "node-id")).toBe("a");
	expect(findOwnServerId(three, "10.0.0.2:8300", "node-id")).toBe("b");
});

it("is never guessed", () => {
	expect(() => findOwnServerId(three, "10.0.0.9:8300", "/data/node-id")).toThrow(
		/\/data\/node-id is missing or empty.*10\.0\.0\.9.*a \(10\.0\.0\.1:8300\), b /,
	);
	const twice = [...three, server("d", "10.0.0.2:8300")];
	expect(() => findOwnServerId(twice, "10.0.0.2:8300", "node-id")).toThrow(/Write this server's ID/);
});
