import { expect, test } from "vitest";
import { nameFromImage, parseOwnContainerName, replaceUnprintable, serviceId } from "./names.ts";

test.each([
	["redis", "redis"],
	["localhost:5000/team/redis:7", "redis"],
	["sha256:abc", "sha256"],
	["team/redis@sha256:abc", "redis@sha256"],
])("image %s is %s, as with the original registrator", (image, name) => {
	expect(nameFromImage(image, true)).toBe(name);
});

test.each([
	["host:web:80", "web"],
	["host:web:53:udp", "web"],
	["host:web:80:tcp", undefined],
	["host:web", undefined],
	["host:a:b:80", undefined],
	["other:web:80", undefined],
	["most:web:80", undefined],
	["plain-id", undefined],
])("own id %s: %s", (id, container) => {
	expect(parseOwnContainerName("host", id, false)).toBe(container);
	expect(parseOwnContainerName("host", id, true)).toBe(container);
});

test.each(["apachet@8080", "x", "_x", "a/b"])("%s is not a name that Docker assigns", (name) => {
	expect(parseOwnContainerName("host", `host:${name}:80`, false)).toBe(name);
	expect(parseOwnContainerName("host", `host:${name}:80`, true)).toBeUndefined();
});

test("recognises every ID that it creates", () => {
	expect([serviceId("h", "web", 53, "tcp"), serviceId("h", "web", 53, "udp")]).toEqual(["h:web:53", "h:web:53:udp"]);
	expect(parseOwnContainerName("h.x", serviceId("h.x", "web_1", 53, "udp"), true)).toBe("web_1");
});

test("an image's digest is not part of its name", () => {
	expect(nameFromImage("team/redis@sha256:abc", false)).toBe("redis");
});

test("replaces the characters with which a service could never be removed", () => {
	expect(replaceUnprintable("caf\u00e9 1+\n\u200b")).toBe("caf\u00e9 1+--");
});
