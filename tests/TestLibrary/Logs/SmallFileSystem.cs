using System.Diagnostics;

namespace Baton.TestLibrary;

/// <summary>A tmpfs of 16 MiB on a new temporary folder.</summary>
internal sealed class SmallFileSystem : IDisposable
{
    public const long SizeBytes = 16 * 1024 * 1024;

    private static readonly Lazy<string?> Refusal = new(() =>
    {
        using var probe = new SmallFileSystem();
        return probe._refusal;
    });

    private readonly string? _refusal;

    public SmallFileSystem() =>
        _refusal = OperatingSystem.IsLinux() ? Run("mount", "-t", "tmpfs", "-o", "size=16m", "tmpfs", Path) : "this is not Linux";

    /// <summary>Why tests cannot have one here; null if they can.</summary>
    public static string? SkipReason => Refusal.Value is { } reason ? $"Cannot mount a tmpfs: {reason}" : null;

    public string Path { get; } = Directory.CreateTempSubdirectory("baton-tmpfs-").FullName;

    public long FreeBytes => new DriveInfo(Path).AvailableFreeSpace;

    public void Dispose()
    {
        if (_refusal is null)
        {
            // Lazily: a process that another test is starting may still hold a file.
            Assert.Null(Run("umount", "--lazy", Path));
        }

        Directory.Delete(Path, recursive: true);
    }

    /// <summary>Why a program failed; null if it succeeded.</summary>
    public static string? Run(string program, params string[] arguments)
    {
        try
        {
            var run = Process.RunAndCaptureText(program, arguments);
            return run.ExitStatus.ExitCode == 0 ? null : run.StandardError.Trim();
        }
        catch (System.ComponentModel.Win32Exception missing)
        {
            return missing.Message;
        }
    }
}
