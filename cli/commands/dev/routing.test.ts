import { once } from "node:events";
import { createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { routeProtection } from "../../../protocol/routes/protection.ts";
import { chooseHttpsPort, explainMissingRoutes, sampleRoute } from "./routing.ts";

it.each([
	["127.0.0.1", undefined, "2.6.12", /^$/],
	["::1", undefined, "3.0.1", /^$/],
	["127.0.0.1", undefined, "", /apt install haproxy/],
	["127.0.0.1", undefined, "2.4.22", /2\.6 or newer/],
	["127.0.0.1", "own.ctmpl", "2.6.12", /without -template/],
	["0.0.0.0", undefined, "2.6.12", /without -bind/],
	["10.0.0.5", undefined, "2.6.12", /without -bind/],
])("decides on routes for %s with the template %s and HAProxy %s", (address, template, version, expected) => {
	expect(explainMissingRoutes({ address, template }, version)).toMatch(expected);
});

it("gives the sample service a route that does not hide it from the user's templates", () => {
	expect(routeProtection({ route: sampleRoute }, [])).toEqual({ kind: "routed" });
});

it("keeps the port for HTTPS until another program takes it", async () => {
	const port = await chooseHttpsPort("127.0.0.1", 0);
	expect(await chooseHttpsPort("127.0.0.1", port)).toBe(port);

	const other = createServer().listen(port, "127.0.0.1");
	onTestFinished(() => void other.close());
	await once(other, "listening");
	expect(await chooseHttpsPort("127.0.0.1", port)).not.toBe(port);
});
