import { expect, it } from "vitest";
import { choosePlaces, parsePlacement } from "./placement.ts";

const printed = `name: shop
services:
  db:
    command:
      - |
        x-disco:
       this is not YAML: [
    x-disco:
      hosts:
        - ssh://m1
  web:
    environment:
      x-disco: text
x-disco:
  hosts:
    - ssh://m2
    - ssh://m3
`;

function choose(selected: readonly string[], flagged: readonly string[] = [], named: readonly string[] = []) {
	const places = choosePlaces(parsePlacement(printed), selected, { flagged, named });
	return places.map(({ address, skipped }) =>
		[address, ...selected.filter((name) => !skipped.includes(name))].join(" "),
	);
}

it("each service goes to its own machines, or else to those of the project", () => {
	expect(choose(["db", "web"])).toEqual(["ssh://m1 db", "ssh://m2 web", "ssh://m3 web"]);
	expect(choose(["db"])).toEqual(["ssh://m1 db"]);
});

it("-H wins, but moves a service with its own machines only if that is named", () => {
	expect(choose(["db", "web"], ["ssh://m1", "ssh://m4"])).toEqual(["ssh://m1 db web", "ssh://m4 web"]);
	expect(choose(["db", "web"], ["ssh://m4"], ["web"])).toEqual(["ssh://m4 web"]);
	expect(choose(["db"], ["ssh://m4"], ["db"])).toEqual(["ssh://m4 db"]);
});

it("a file without machines leaves the choice to Docker", () => {
	const placement = parsePlacement("services:\n  web:\n    image: shop\n");
	expect(choosePlaces(placement, ["web"], { flagged: [], named: [] })).toEqual([{ address: undefined, skipped: [] }]);
});

it("a service without machines is refused if another has some", () => {
	const placement = { ...parsePlacement(printed), project: undefined };
	expect(() => choosePlaces(placement, ["db", "web"], { flagged: [], named: [] })).toThrow("but web does not");
});

it.each([
	["{ host: [ssh://m1] }", "unknown key host"],
	["{ hosts: ssh://m1 }", "needs a list"],
	["{ hosts: [] }", "needs a list"],
	["{ hosts: [m1] }", "needs a list"],
	['{ hosts: ["ssh://"] }', "needs a list"],
	["text", "needs a list"],
])("x-disco: %s is refused", (value, message) => {
	expect(() => parsePlacement(`x-disco: ${value}\n`)).toThrow(message);
});
