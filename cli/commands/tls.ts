import { commandGroup } from "../command.ts";

const ca = commandGroup("Create a certificate authority (CA).", {
	create: {
		summary: "Create the certificate and key of a CA",
		load: async () => (await import("./tls/ca-create.ts")).caCreate,
	},
});

const cert = commandGroup("Create certificates.", {
	create: {
		summary: "Create a certificate for a server, a client or the command line",
		load: async () => (await import("./tls/cert-create.ts")).certCreate,
	},
});

export const tls = commandGroup("Create certificates for TLS.", {
	ca: { summary: "Create a certificate authority (CA)", load: async () => ca },
	cert: { summary: "Create certificates", load: async () => cert },
});
