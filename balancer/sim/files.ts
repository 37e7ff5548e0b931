import type { HostCertificate } from "../certificates/index.ts";
import type { ProxyFiles } from "../proxy/files.ts";
import type { RoutesRecord } from "../proxy/template-data.ts";
import type { Disk } from "./model/disk.ts";
import { paths } from "./world.ts";

/** Returns the files of one balancer process. `wait` simulates the duration of a write. */
export function simulatedFiles(disk: Disk, wait: () => Promise<void>): ProxyFiles {
	const written = new Map<string, HostCertificate>();
	const certificateFile = (filter: string) => `${paths.certificates}/${filter}.pem`;

	return {
		paths,
		written,
		certificateFile,
		prepare() {},
		readRendered: async () => disk.config,
		async writeMap(entries) {
			await wait();
			disk.map = entries;
		},
		async writeCertificates(byHost) {
			await wait();
			written.clear();
			for (const [host, certificate] of byHost) written.set(host, certificate);
			disk.certificates = new Map([...byHost].map(([filter, { pem }]) => [certificateFile(filter), { filter, pem }]));
		},
	};
}

/**
 * Returns only the lines of the built-in template that the model reads, because the real template takes 100 times as
 * long.
 */
export function render({ backends }: Pick<RoutesRecord, "backends">): string {
	const sections = backends.map((record) => {
		const { Compress } = record as { Compress?: boolean };
		return [
			`backend ${record.Backend}\n`,
			record.Protected ? "\thttp-request deny unless { src 10.0.0.0/8 }\n" : "",
			Compress ? "\tcompression algo gzip\n" : "",
			`\tserver hold 127.0.0.1:1 backup\n${record.HaproxyServers}\n`,
		].join("");
	});
	return `backend successor\n${sections.join("")}`;
}
