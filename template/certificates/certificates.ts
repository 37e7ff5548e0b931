import { pause } from "../../lib/env/index.ts";
import type { CertificateSettings, Certificates, CertificateWorld, HostCertificate } from "./types.ts";
import { UserFolder } from "./user-folder.ts";

export function createCertificates(settings: CertificateSettings, world: CertificateWorld): Certificates {
	const folder = settings.folder === undefined ? undefined : new UserFolder(settings.folder, world.log);
	const closing = new AbortController();
	let state = {
		certificates: new Map<string, HostCertificate>(),
		problems: new Map<string, string>(),
		thumbprint: undefined,
	};
	let wanted: ReadonlySet<string> = new Set();
	let scanning: Promise<void> | undefined;
	function want(hosts: ReadonlySet<string>): void {
		wanted = hosts;
		state = { certificates: new Map(), problems: new Map(), thumbprint: undefined };
		for (const host of hosts) {
			const { pair, problem } = folder?.find(host, world.clock.nowMs()) ?? {};
			if (pair !== undefined) state.certificates.set(host, pair.certificate);
			else state.problems.set(host, problem ?? "no file in -certificates has this name");
		}
	}
	async function scan(): Promise<void> {
		while (!closing.signal.aborted) {
			await pause(2_000, world.clock, closing.signal);
			if ((await folder?.scan()) !== true) continue;
			want(wanted);
			world.onChange();
		}
	}
	return {
		async start() {
			await folder?.scan();
			scanning = scan();
		},
		want,
		state: () => state,
		async close() {
			closing.abort();
			await scanning;
		},
	};
}
