import { expect, test } from "vitest";
import { withLinkPort } from "./settings.ts";

test("only an IPv4 address is the gateway", () => {
	expect(() => withLinkPort({ DISCO_GATEWAY: "*" }, true)).toThrow("DISCO_GATEWAY");
});
