import { expect, it } from "vitest";
import { parseQuickRequest, type QuickRequest } from "./quick-request.ts";
import { createQuickRouteFinder } from "./quick-routes.ts";

const routeOf = createQuickRouteFinder([{ path: "/v1/health/service/", methods: { GET: true } }]);

it.each([
	["filter=Service.Port+%21%3D+80&index=4", true],
	["tag=upstream&streamed", true],
	["stream&passing", true],
	["stream&tag=%61", false],
	["passing&stream=&near=_agent", false],
	["str%65am", false],
	["passing&%69ndex=4", false],
	["index=%34", false],
	["index=4&wait=1%73", false],
])("?%s is answered on a quick connection: %s", (search, isQuick) => {
	const text = `GET /v1/health/service/web?${search} HTTP/1.1\r\nHost: a\r\n\r\n`;
	expect(routeOf(parseQuickRequest(Buffer.from(text), undefined) as QuickRequest) !== undefined).toBe(isQuick);
});
