import { expect, test } from "vitest";
import { balancerFlags, helpText as balancerHelp } from "../balancer/command.ts";
import { usage as envHelp, specs as envSpecs } from "../envconsul/config/command-line.ts";
import type { FlagSpecs } from "../lib/options/flags.ts";
import { helpText as registratorHelp, flagSpecs as registratorSpecs } from "../registrator/options.ts";
import { helpText as templateHelp, optionSpecs as templateSpecs } from "../template/config/flags.ts";

test.each<[string, () => string, FlagSpecs]>([
	["disco-template", templateHelp, templateSpecs],
	["disco-template balancer", balancerHelp, balancerFlags],
	["disco-env", envHelp, envSpecs],
	["disco-registrator", registratorHelp, registratorSpecs],
])("the help of %s lists every option once, starting with the common ones", (_, formatHelp, specs) => {
	const help = formatHelp();
	const listed = help.match(/(?<=^ {2}-)[\w-]+/gm) ?? [];
	const visible = Object.keys(specs).filter((name) => specs[name]?.hidden !== true);

	expect(listed.toSorted()).toEqual(visible.toSorted());
	expect(/^(.*)\n {2}-/m.exec(help)?.[1]).toBe("Common options:");
});
