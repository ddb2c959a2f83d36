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

        // Only a new file gets these rights.
        var draft = $"{path}.new";
        File.Delete(draft);
        using (var stream = Create(draft))
        {
            stream.Write(content);
        }

        File.Move(draft, path, overwrite: true);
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
