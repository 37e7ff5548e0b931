import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { worksWithNginx } from "../../balancer/options/list.ts";
import { builtIns } from "../../balancer/proxy/built-in.ts";
import { newHost } from "../support/addresses.ts";
import { haproxyPrograms } from "../support/balancer.ts";
import { outcome } from "../support/programs.ts";
import { dir, fileOf, inputOf, type Kind, kindsFor, labelled, rendered } from "./golden-files.ts";

/** Renders the files, which every supported program must accept without a warning. */
async function renderAndCheck(lines: readonly string[], kind: Kind) {
	const result = await rendered(lines, kind);
	// nginx opens its ports during a check.
	writeFileSync(result.file, readFileSync(result.file, "utf8").replaceAll("listen 0.0.0.0", `listen ${newHost()}`));
	const hasLink = lines.includes("-link-port=8303");
	const haproxies = haproxyPrograms().filter((program) => !hasLink || program.includes("haproxy-3"));
	for (const program of kind === "nginx" ? ["nginx"] : haproxies) {
		const { exitCode, stderr } = await outcome(program, builtIns[kind].check(program, result.file).slice(1));
		expect({ exitCode, warnings: stderr.match(/.*\[(?:WARNING|warn)\].*/g) }, `${program}: ${stderr}`).toEqual({
			exitCode: 0,
			warnings: null,
		});
	}
	return result;
}

test.each(readdirSync(dir))("the proxies accept %s", async (name) => {
	const lines = inputOf(name);
	for (const kind of kindsFor(lines)) await renderAndCheck(lines, kind);
});

test.each(["haproxy", "nginx"] as const)("%s accepts all options together", async (kind) => {
	// The routes here are HTTP, which cannot have the PROXY protocol.
	const forHttp = labelled.filter(({ key }) => key !== "proxyProtocol");
	const options = forHttp.filter((option) => kind === "haproxy" || (worksWithNginx(option) && !option.needs));
	const others = kind === "haproxy" ? ["tcp-and-tls.txt", "by-name.txt", "http3.txt"] : [];
	const lines = [...others, "settings.txt", ...options.map(({ key }) => fileOf(key))].flatMap(inputOf);
	expect((await renderAndCheck([...lines, "ROUTE=shop.internal"], kind)).problems).toEqual([]);
});
