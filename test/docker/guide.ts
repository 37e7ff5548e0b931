import { readBlocks, withChecks } from "../documents/pages.ts";
import { postgres } from "./recipe-images.ts";

// Turns the guides in docs/start into scripts for `expectScript`, whose directory is the reader's home.

/**
 * Adapts commands to a test. The domain is local and the ACME address is removed, so that no public CA is contacted.
 * Loops end after the two minutes that the guides tell the reader to wait.
 * The script defines `on_this_machine`, which prints the options that disco-edge needs for the test's engine.
 */
export function adapt(script: string): string {
	return script
		.replaceAll(/\\\n */g, "")
		.replaceAll("-v /var/run/docker.sock:/var/run/docker.sock", "$(on_this_machine)")
		.replaceAll("-e DISCO_ACME_EMAIL=me@example.com", "")
		.replaceAll("edge set DISCO_ACME_EMAIL=me@example.com", "edge set DISCO_ACCESS_LOG=false")
		.replaceAll("shop.example.com", "shop.test")
		.replaceAll("/usr/local", "~/local")
		.replaceAll(/^until .*; do /gm, "deadline=$((SECONDS + 120))\n$&test $SECONDS -lt $deadline; ");
}

/** Returns the adapted blocks of a section. */
export function blocks(page: string, heading: string): string[] {
	return readBlocks(`docs/start/${page}.md`, "sh|bash", heading).map(adapt);
}

/** Returns the commands of a section as a script, with the checks of `withChecks`. */
export function section(page: string, heading: string, checks: Readonly<Record<string, string>> = {}): string {
	return withChecks(blocks(page, heading), checks);
}

/** Gives the reader a clone, and defines the functions that keep visiting the shop. */
export const prelude = `
ln -sfn "${process.cwd()}" ~/disco
mkdir -p ~/local
# curl writes the body and the status separately, and half a line would count as a failure.
watch_visits() { (set +x; while sleep 0.1; do echo "$(date +%T.%3N) $(visit 2>&1 | tr -d '\\n')"; done >>~/visits) & disown; }
no_visit_failed() { test -s ~/visits; if grep -v ' 200$' ~/visits; then return 1; fi; }
patiently() { for _ in 1 2 3 4; do soon "$@" && return; done; tail -n 40 ~/env.log; return 1; }
# Restoring the previous file runs the migration again, which is a deployment too. So earlier lines do not count.
web_is_deployed() { tac ~/env.log | sed '/started shop-web/q' | grep -a 'Deployed in'; }
`;

const database = postgres();

/** The files of the reader's home. PostgreSQL is that of this machine. */
export const files = {
	"compose.override.yaml": JSON.stringify({
		services: { db: { ...database, environment: { ...(database["environment"] as object), PGHOST: "/tmp" } } },
	}),
	"bin/sudo": '#!/bin/sh\nexec "$@"\n',
	"bin/visit": "#!/bin/sh\ncurl -ksS -m 30 -w ' %{http_code}\\n' https://shop.localhost/ || true\n",
};

/** Starts the shop, and uploads a file. */
export const startShop = section("domains", "Add an application", {
	"cp -r": "cp ~/compose.override.yaml .",
	"until curl": "shows 'version 1, prices in EUR, uploads: 0' visit",
	"curl -k https://shop.localhost/uploads": `prints '^hello$' curl -sk https://shop.localhost/uploads/hello.txt
		prints 'wrong password' curl -sk -u admin:guess -T hello.txt https://shop.localhost/uploads/
		shows 'uploads: 1, processed: 1' visit`,
});

/** Follows the deployment guide under load. `hosts` are added to each command, and `afterBad` checks ~/bad.log. */
export function deployments(hosts = "", afterBad = ""): string {
	const [watch, badValue, goodValue, stop] = blocks("deploy", "Change a setting");
	const bad = section("deploy", "Deploy a bad version").replace(/ # fails/, " >~/bad.log && exit 1");

	const script = `
watch_visits
${section("deploy", "Deploy a good version")}
shows 'version 2' visit
no_visit_failed

${bad}
cat ~/bad.log
grep 'column "vat" does not exist' ~/bad.log
grep 'Rolled back: .* is serving' ~/bad.log
${afterBad}
prints 'version 2' visit

${section("deploy", "Go back to the previous release", { "disco rollback": "shows 'version 1' visit" })}
shows 'version 2' visit
no_visit_failed

{ ${watch} } >~/env.log 2>&1
${badValue}
patiently grep 'Rolled back' ~/env.log
grep -a 'three letters' ~/env.log
soon grep USD shop.env
${goodValue}
patiently prints 'version 2, prices in CHF' visit
patiently web_is_deployed
${stop}
no_visit_failed
`;
	return script.replaceAll(/disco (deploy|rollback)/g, `$& ${hosts}`);
}
