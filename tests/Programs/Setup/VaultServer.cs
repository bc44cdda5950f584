using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Setup;

/// <summary>A real Vault for the <see cref="Machines"/>. In their commands, <c>$VAULT</c> is its program.</summary>
internal static class VaultServer
{
    public static async Task<RealVault> StartVaultAsync(this Machines site)
    {
        RealVault vault = await RealVault.StartAsync(site.Folder);
        site.Variables["VAULT"] = RealTool.RequireFromConda("vault", "vault");
        (site.Variables["VAULT_ADDR"], site.Variables["VAULT_CACERT"]) = (vault.Address, vault.Authority);
        (site.Variables["VAULT_TOKEN"], site.Variables["CHECKPOINT_DISABLE"]) = (RealVault.RootToken, "1");
        return vault;
    }
}
