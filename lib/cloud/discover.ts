import { DiscoError, errorMessage } from "../errors.ts";
import type { Logger } from "../log/index.ts";
import type { Variables } from "./request.ts";
import { isProviderText, parseProviderSettings } from "./settings.ts";

/**
 * Replaces each cloud provider entry in a list of addresses with the addresses that it discovers. If a provider fails
 * but other addresses remain, the failure is only logged. Otherwise this function fails with `DISCOVERY_FAILED`.
 */
export async function discoverAddresses(
	texts: readonly string[],
	{ variables, logger }: { readonly variables: Variables; readonly logger: Logger },
): Promise<readonly string[]> {
	const addresses = new Set(texts.filter((text) => !isProviderText(text)));
	const errors: string[] = [];

	for (const text of texts.filter(isProviderText)) {
		try {
			const settings = parseProviderSettings(text);
			const found = await (await import("./aws.ts")).awsAddresses(settings, variables);
			logger.info("discovered agents", { provider: "aws", addresses: found.join(" ") });
			for (const address of found) addresses.add(address);
		} catch (error) {
			errors.push(errorMessage(error));
		}
	}

	if (errors.length === 0) return [...addresses];

	const message = `failed to discover agents: ${errors.join("; ")}`;
	if (addresses.size === 0) throw new DiscoError("DISCOVERY_FAILED", message, { retryable: true });
	logger.warn(message);
	return [...addresses];
}
