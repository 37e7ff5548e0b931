import { expect, it } from "vitest";
import { withNginxProxyFiles } from "./nginx-proxy-files.ts";

function problemWith(file: string, options: object, problem?: string) {
	const instance = { Meta: { translated_from: "nginx-proxy HASH" } };
	const claim = { instance, address: { scheme: "https", host: "a.test", path: "" }, options };
	return withNginxProxyFiles(claim as never, { paths: { [file]: file }, hasDirs: true, problem }).problem;
}

it.each([
	["htpasswd/a.test", {}, true],
	["htpasswd/a.test_HASH", {}, true],
	["htpasswd/a.test", { auth: "staff" }, false],
	["htpasswd/b.test", {}, false],
	["certs/a.test.ca.crt", {}, true],
	["certs/ca.crt", {}, true],
	["vhost.d/default", {}, true],
	["vhost.d/a.test_location", {}, true],
	["vhost.d/a.test", { use: ["rules"] }, false],
])("%s disables a route with %j: %s", (file, options, isDisabled) => {
	expect(problemWith(file, options)).toEqual(isDisabled ? expect.stringContaining(file) : undefined);
});

it("a directory that cannot be listed disables the route", () => {
	expect(problemWith("other", {}, "failed to list")).toBe("failed to list");
});
