import { expect, it } from "vitest";
import { dashboardUrl } from "./dashboards.ts";

const subject = { Datacenter: "dc1", Service: { Name: "web/ä", Meta: { "a.b": "x&y" } } };

it.each([
	["https://graphs/{{Datacenter}}?s={{Service.Name}}", "https://graphs/dc1?s=web%2F%C3%A4"],
	["https://graphs/{{ Service.Meta.a.b }}-{{Service.Meta.none}}", "https://graphs/x%26y-"],
	["{{Service.Name}}", undefined],
	["javascript:alert('{{Service.Name}}')", undefined],
	[undefined, undefined],
])("makes a URL of %s", (template, url) => {
	expect(dashboardUrl(template, subject)).toBe(url);
});
