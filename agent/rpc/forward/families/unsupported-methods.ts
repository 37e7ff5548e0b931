import { DiscoError } from "../../../../lib/errors.ts";
import { ignoredArgument, type ServedMethod } from "../../wire/rpc.ts";

const aclDisabledMessage = "ACL support disabled";
const connectDisabledMessage = "Connect must be enabled in order to use this endpoint";
export const autoEncryptDisabledMessage = "AutoEncrypt.AllowTLS must be enabled in order to use this endpoint";
const meshUnsupportedMessage = "disco has no service mesh, config entries or peering";

/**
 * The methods that Consul's clients may call but disco rejects. Each entry has an RPC service, its space-separated
 * methods, and their error text. If the feature can be disabled in Consul, the text is the one that Consul sends in
 * that case. `createServedMethods` overrides the ACL and `AutoEncrypt` entries when those features are available.
 */
const unsupported: readonly (readonly [service: string, methods: string, text: string])[] = [
	[
		"ACL",
		"BootstrapTokens TokenRead TokenClone TokenSet TokenDelete TokenList TokenBatchRead PolicyRead PolicyBatchRead PolicySet " +
			"PolicyDelete PolicyList PolicyResolve RoleRead RoleBatchRead RoleSet RoleDelete RoleList RoleResolve BindingRuleRead " +
			"BindingRuleSet BindingRuleDelete BindingRuleList AuthMethodRead AuthMethodSet AuthMethodDelete AuthMethodList Login " +
			"Logout Authorize ReplicationStatus",
		aclDisabledMessage,
	],
	["AutoConfig", "InitialConfiguration", "Auto Config is disabled"],
	["AutoEncrypt", "Sign", autoEncryptDisabledMessage],
	["ConnectCA", "ConfigurationGet ConfigurationSet SignIntermediate", connectDisabledMessage],
	["Intention", "Apply Get List Match Check", connectDisabledMessage],
	["DiscoveryChain", "Get", connectDisabledMessage],
	["ConfigEntry", "Apply Get List ListAll Delete ResolveServiceConfig", meshUnsupportedMessage],
	["FederationState", "Apply Get List ListMeshGateways", meshUnsupportedMessage],
	[
		"Internal",
		"ServiceTopology IntentionUpstreams IntentionUpstreamsDestination GatewayServiceDump GatewayIntentions MatchGateway " +
			"ExportedPeeredServices ExportedServicesForPeer PeeredUpstreams ServiceGateways",
		meshUnsupportedMessage,
	],
];

export const unsupportedMethods: readonly ServedMethod[] = unsupported.flatMap(([service, methods, text]) =>
	methods.split(" ").map((method) => ({
		name: `${service}.${method}`,
		argument: ignoredArgument,
		handle: () => Promise.reject(new DiscoError("NOT_SUPPORTED", text)),
	})),
);
