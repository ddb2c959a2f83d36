using System.Text;
using Baton.Cli.Runtime.Connections;
using Baton.Deployment.Secrets;
using Baton.DevHost.Files;

namespace Baton.Cli.Access.Login;

/// <summary>The passwords of logins: one private file each, in a folder beside the profiles.</summary>
internal static class SavedPasswords
{
    /// <summary>The variable with a password that is not to be saved.</summary>
    public const string Variable = "BATON_PASSWORD";

    /// <summary>Its value; null if it is not set.</summary>
    public static string? FromEnvironment => Machine.Variable(Variable)?.TrimEnd('\r', '\n') is { Length: > 0 } value ? value : null;

    private static string Folder => $"{ClusterProfiles.Path}.passwords";

    /// <summary>The password of a login; null if it has none.</summary>
    /// <exception cref="CannotLookException">Its file cannot be used.</exception>
    public static string? Of(PersonalLogin? login) => login?.User is null ? null
        : login.PasswordFile is { } name ? PrivateFile.Read(Path.Combine(Folder, Path.GetFileName(name)), "Run `baton login` again.")
        : FromEnvironment;

    /// <summary>Saves a password, and returns the name of its file.</summary>
    /// <exception cref="CannotLookException">It cannot be written.</exception>
    public static string Add(string password)
    {
        var name = $"{Machine.Ids.NewGuid():N}";
        try
        {
            FileInUse.Retry(() => OwnerOnlyFile.Write(Path.Combine(Folder, name), Encoding.UTF8.GetBytes(password)));
            return name;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CannotLookException($"The password cannot be saved in {Folder}: {e.Message}", $"Give it in {Variable} instead.");
        }
    }

    /// <summary>Deletes those that no profile uses.</summary>
    public static void KeepOnly(IEnumerable<ClusterProfile?> profiles)
    {
        var used = profiles.Select(profile => profile?.Login?.PasswordFile).ToHashSet(StringComparer.Ordinal);
        foreach (var file in Directory.Exists(Folder) ? Directory.GetFiles(Folder) : [])
        {
            if (!used.Contains(Path.GetFileName(file)))
            {
                File.Delete(file);
            }
        }
    }
}
