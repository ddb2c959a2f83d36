using System.Security.AccessControl;
using System.Security.Principal;

namespace Baton.Deployment.Secrets;

/// <summary>Writes a file that other users cannot read, not for a moment, and that is never there by half.</summary>
public static class OwnerOnlyFile
{
    /// <summary>Creates or replaces the file, and its folder.</summary>
    public static void Write(string path, ReadOnlySpan<byte> content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);

        // Two commands may write the file at once, so each has its own draft.
        var draft = $"{path}.{Environment.ProcessId}.new";

        // Only a new file gets the rights.
        File.Delete(draft);
        try
        {
            using (var stream = Create(draft))
            {
                stream.Write(content);
            }

            File.Move(draft, path, overwrite: true);
        }
        catch
        {
            // The draft holds secrets, and no later process would replace it.
            File.Delete(draft);
            throw;
        }
    }

    private static FileStream Create(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            return new(path, new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = OwnerOnly });
        }

        // A checkout outside the user's profile inherits rights for all users of the machine.
        using var owner = WindowsIdentity.GetCurrent();
        var security = new FileSecurity();
        security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        security.AddAccessRule(new(owner.User!, FileSystemRights.FullControl, AccessControlType.Allow));
        return new FileInfo(path).Create(FileMode.CreateNew, FileSystemRights.Write, FileShare.None, 4096, FileOptions.None, security);
    }
}
