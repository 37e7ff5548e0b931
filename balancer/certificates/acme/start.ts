import dns from "node:dns";
import { acquireLock } from "../../../client/index.ts";
import { withoutProviderSecrets } from "../../../lib/secret-variables.ts";
import { balancerSessionSuffix } from "../../../protocol/api/matched-texts.ts";
import { openProvider } from "../../dns/providers.ts";
import { ProviderVariables } from "../../dns/variables.ts";
import type { LocalCopies, OrderedCertificate } from "../copies.ts";
import { ensureSharedKey, type KeySharing } from "../shared-key.ts";
import { storeKeys } from "../store-keys.ts";
import type { CertificateDependencies, CertificateSettings } from "../types.ts";
import { accountKind, retiredAccountKeys } from "./account-key.ts";
import { DnsChallenges } from "./dns-challenges.ts";
import { commandTarget } from "./dns-command.ts";
import { awaitToken, checkHost } from "./host-check.ts";
import { Orderer, type OrdererDependencies } from "./orderer.ts";
import { AcmeCa } from "./protocol.ts";

export interface OrderingDependencies {
	readonly settings: NonNullable<CertificateSettings["acme"]>;
	readonly sharing: KeySharing;
	readonly runtime: CertificateDependencies;
	readonly copies: LocalCopies<OrderedCertificate>;
	/** The hash of the CA's ACME directory URL, which identifies the CA in KV keys. */
	readonly authority: string;
	readonly hosts: ReadonlySet<string>;
	readonly addedAtMs?: OrdererDependencies["addedAtMs"];
}

const hostsFile = "/etc/hosts";

/** Creates and starts an `Orderer`, and wires it to the lock in the KV store, the ACME client and DNS. */
export function startOrderer({
	settings,
	sharing,
	runtime,
	copies,
	authority,
	hosts,
	addedAtMs,
}: OrderingDependencies): Orderer {
	const { client, clock, random, log, onChange } = runtime;
	const { records, secret } = sharing;
	const lockOptions = {
		client,
		prefix: storeKeys.lock,
		holders: 1,
		name: `certificates${balancerSessionSuffix}`,
		monitorRetries: 3,
	};

	// Use a separate resolver, because its pending lookups can be cancelled when the lock is released.
	const resolver = new dns.promises.Resolver({ timeout: 2_000, tries: 2 });
	resolver.setServers(dns.getServers());
	const challenges = createDnsChallenges({ settings, sharing, runtime }, resolver);

	// The thumbprint of the account key that was current when the lock was last acquired.
	let thumbprint = "";
	return new Orderer({
		records,
		secret,
		caHash: authority,
		hosts,
		addedAtMs,
		clock,
		random,
		log,
		onChange,
		challenges: challenges.records,
		localCopy: (host) => copies.get(host),
		lock: (signal) =>
			acquireLock({ ...lockOptions, signal, tell: () => log.debug("another balancer is ordering certificates") }),
		isAccountCurrent: () => records.get(storeKeys.account)?.["publicPart"] === thumbprint,
		async beginTerm(signal) {
			const { publicPart, privateKey } = await ensureSharedKey(accountKind, sharing);
			thumbprint = publicPart;
			signal.addEventListener("abort", () => resolver.cancel(), { once: true });

			const checkOptions = { resolver, hostsFile, port: settings.httpPort, thumbprint, random, signal };
			const checkHttp = (host: string) => checkHost(host, checkOptions);

			return {
				signal,
				// A service's domain must lead here even if DNS-01 could validate it, or an application could get certificates
				// for any name in the provider's zones.
				check: (host) =>
					addedAtMs?.(host) === undefined ? challenges.check(host, checkHttp, signal) : checkHttp(host),
				prepare: (host, hasFailed) => challenges.prepare(host, checkHttp, signal, hasFailed),
				ca: new AcmeCa({
					...settings,
					privateKey,
					thumbprint,
					variables: process.env,
					clock,
					log,
					signal,
					retiredKeys: retiredAccountKeys(records.get(storeKeys.account), secret),
					awaitToken: (host, token) => awaitToken(host, token, clock, checkOptions),
					withRecords: (...args) => challenges.withTxtRecords(...args, signal),
				}),
			};
		},
	});
}

export function createDnsChallenges(
	{ settings, sharing, runtime }: Pick<OrderingDependencies, "settings" | "sharing" | "runtime">,
	resolver: dns.promises.Resolver,
): DnsChallenges {
	const { dnsProvider: name, dnsCommand: command, dnsWaitMs: waitMs } = settings;
	const common = { resolver, hostsFile, clock: runtime.clock, log: runtime.log };
	const variables = new ProviderVariables(process.env);
	const environment = withoutProviderSecrets([name], process.env);
	// The provider `command` is not a built-in provider. It means that the user's command handles all hosts.
	const isForAll = name === "command";

	return new DnsChallenges({
		...common,
		waitMs,
		records: sharing.records,
		secret: sharing.secret,
		provider: name === undefined || isForAll ? undefined : openProvider(name, { ...common, variables }),
		command:
			command === undefined
				? undefined
				: { isForAll, targetFor: (record) => commandTarget(record, { ...common, command, environment }) },
	});
}
