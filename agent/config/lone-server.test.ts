import { expect, test } from "vitest";
import { isConfiguredAlone } from "./lone-server.ts";

const open = { port: 8500, addresses: ["127.0.0.1", "0.0.0.0"] };

function isAlone(fragment: object, fields: object, isInImage = false): boolean {
	const config = { bootstrap: true, compat: false, acl: { enabled: false }, http: open, ...fields };
	return isConfiguredAlone(fragment, config as never, { isInImage });
}

test.each([
	["by default", {}, false, true],
	["with -compat", { compat: true }, false, false],
	["without -bootstrap", { bootstrap: false }, false, false],
	["in the image, if the API is open anyway", {}, true, false],
	["in the image, if ACLs deny", { acl: { enabled: true, defaultPolicy: "deny" } }, true, true],
	["in the image, if the API is local", { http: { port: 8500, addresses: ["127.0.0.1", "unix:///a"] } }, true, true],
	["in the image, if the API is open on any free port", { http: { ...open, port: 0 } }, true, false],
	["in the image, without HTTP", { http: { ...open, port: -1 } }, true, true],
])("a server keeps its ports on loopback %s", (_, config, isInImage, expected) => {
	expect(isAlone({}, config, isInImage)).toBe(expected);
});

test.each([
	"bind_addr",
	"serf_lan",
	"serf_wan",
	"advertise_addr",
	"advertise_addr_wan",
	"encrypt",
	"retry_join",
	"retry_join_wan",
	"start_join",
	"start_join_wan",
])("%s opens the ports, unless it is empty", (key) => {
	expect([isAlone({ [key]: "x" }, {}), isAlone({ [key]: "" }, {})]).toEqual([false, true]);
});
