import { expect, test } from "vitest";
import { notEnabledMetaKey } from "../../protocol/routes/translated-routers.ts";
import { claimFor } from "./testing/claims.ts";
import { withAllMiddlewares } from "./traefik-middlewares.ts";

const Meta = { translated_routers_1: "[]" };

test("a container that Traefik did not expose is not served", () => {
	const claim = claimFor("a.test", { traefik: ["explicit"] }, { Meta: { ...Meta, [notEnabledMetaKey]: "" } });
	expect(withAllMiddlewares(claim, []).address).toBeUndefined();
});

test("two changes of the path in an unknown order disable the route", () => {
	const layers = [{ options: { strip: ["/a"] } }, { options: { rewrite: "/b" } }];
	expect(withAllMiddlewares(claimFor("a.test", {}, { Meta }), layers as never).problem).toContain("order is unknown");
});
