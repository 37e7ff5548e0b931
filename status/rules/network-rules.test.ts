import { expect, it } from "vitest";
import type { AgentService } from "../../protocol/api/index.ts";
import { networkRules } from "./network-rules.ts";

const service = (Service: string, network?: string) =>
	({
		Service,
		Meta: network === undefined ? {} : { disco_unconnected_network: network, disco_balancer: "disco" },
	}) as AgentService;

it("reports each unconnected network once, with a command that can be pasted", () => {
	const services = [
		service("web", "shop_default"),
		service("api", "shop_default"),
		service("odd", "a b"),
		service("fine"),
	];
	expect(networkRules.flatMap((rule) => rule({ services }))).toMatchObject([
		{
			Code: "network-not-connected",
			Text: expect.stringContaining("cannot reach api, web"),
			Advice: "docker network connect shop_default disco",
		},
		{ Advice: "docker network connect 'a b' disco" },
	]);
});
