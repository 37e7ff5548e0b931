import { randomUUID } from "node:crypto";
import type { AuditFileConfig } from "../../config/index.ts";
import type { RecordWrite } from "../../http/index.ts";
import { type AuditFile, openAuditFile } from "./audit-file.ts";

/** Opens the audit log, which records writes. Its lines use Consul Enterprise's format. */
export function openAudit(
	config: AuditFileConfig,
	parts: Parameters<typeof openAuditFile>[1],
): Pick<AuditFile, "close"> & { readonly record: RecordWrite } {
	const file = openAuditFile(config, parts);
	return {
		close: file.close,
		record(event) {
			const payload = { id: randomUUID(), version: "1", ...event };
			file.write(`${JSON.stringify({ created_at: event.timestamp, event_type: "audit", payload })}\n`);
		},
	};
}
