import { DiscoError } from "../../lib/errors.ts";
import { usesRaft } from "./engine.ts";
import { DataDirMissingError } from "./errors.ts";
import type { Fragment } from "./keys.ts";
import type { RuntimeConfig } from "./runtime-config.ts";

/**
 * Returns whether the agent is a server, and how its cluster is bootstrapped. Fails with `CONFIG_INVALID` if the
 * settings conflict.
 */
export function roleConfig(
	fragment: Fragment,
	{ dev, readReplica }: { readonly dev: boolean; readonly readReplica: boolean },
): Pick<RuntimeConfig, "server" | "bootstrap" | "bootstrapExpect"> {
	const server = fragment.server ?? false;
	const expectedServers = fragment.bootstrap_expect ?? 0;

	if (expectedServers < 0)
		throw invalid(`bootstrap_expect: ${expectedServers} is negative; set it to the number of servers`);
	if (dev && expectedServers > 1) {
		throw invalid(
			`bootstrap_expect: ${expectedServers} servers cannot form a cluster with -dev, which runs one server in memory; remove -dev`,
		);
	}
	if (fragment.bootstrap === true && expectedServers > 1) {
		throw invalid("bootstrap and bootstrap_expect are both set; remove one");
	}

	if (!server && fragment.bootstrap === true) {
		throw invalid("bootstrap works only on servers; set server = true (-server)");
	}
	if (!server && expectedServers > 0)
		throw invalid("bootstrap_expect works only on servers; set server = true (-server)");

	// Only `-dev` agents and servers that keep their log in etcd can run without a data directory.
	if (!dev && (fragment.data_dir ?? "") === "" && (!server || usesRaft(fragment))) {
		throw new DataDirMissingError();
	}

	// With the etcd engine, bootstrapping is unnecessary, because etcd decides which server leads.
	if (server && !usesRaft(fragment)) return { server, bootstrap: false, bootstrapExpect: 0 };

	// Consul treats `bootstrap_expect = 1` as `bootstrap`.
	const bootstrap = fragment.bootstrap === true || expectedServers === 1;
	if (readReplica && bootstrap) {
		throw invalid(
			"read_replica and bootstrap are both set; remove one, because a read replica cannot be elected leader",
		);
	}
	return { server, bootstrap, bootstrapExpect: expectedServers === 1 ? 0 : expectedServers };
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
