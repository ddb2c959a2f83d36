namespace Baton.Cli.Runtime.Connections;

/// <summary>Reads files that only their owner may read.</summary>
internal static class PrivateFile
{
    private const UnixFileMode Others =
        UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    /// <summary>Reads a file of secrets.</summary>
    /// <exception cref="CannotLookException">Others may read it, or it cannot be read.</exception>
    public static string Read(string path, string advice = "Connect the cluster again with the right file: baton connect --help.")
    {
        if (Directory.Exists(path))
        {
            throw new CannotLookException($"{path} is a folder, not a file of secrets.", advice);
        }

        try
        {
            if (!OperatingSystem.IsWindows() && (File.GetUnixFileMode(path) & Others) != UnixFileMode.None)
            {
                var word = path.Any(c => !char.IsLetterOrDigit(c) && c is not ('/' or '.' or '-' or '_'))
                    ? $"'{path.Replace("'", @"'\''", StringComparison.Ordinal)}'"
                    : path;
                throw new CannotLookException($"Other users can read the secrets in {path}.", $"Restrict access: chmod 600 {word}");
            }

            return File.ReadAllText(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CannotLookException($"The secrets in {path} cannot be read: {e.Message}", advice);
        }
    }
}
