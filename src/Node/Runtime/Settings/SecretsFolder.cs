using Baton.Edge.Settings;

namespace Baton.Node.Runtime.Settings;

/// <summary>Settings from a folder with one file for each, as Kubernetes and Docker mount secrets.</summary>
internal static class SecretsFolder
{
    private const string Setting = "Node:SecretsFolder";

    /// <summary>Reads the folder that <c>Node:SecretsFolder</c> names, if any. Its files override the other sources.</summary>
    /// <exception cref="InvalidSettingException">The folder or one of its files cannot be read.</exception>
    public static void AddSecretsFolder(this IConfigurationManager configuration)
    {
        if (configuration[Setting]?.Trim() is not { Length: > 0 } folder)
        {
            return;
        }

        try
        {
            configuration.AddKeyPerFile(Path.GetFullPath(folder), optional: false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new InvalidSettingException(Setting, folder, $"give a folder whose files this process can read. {e.Message}");
        }
    }
}
