using System.CommandLine;
using Baton.Core.Runtime.Settings;
using Baton.DevHost.Surroundings;

namespace Baton.DevHost.Commands;

/// <summary><c>--data</c>: the folder that a command writes to.</summary>
internal static class DataOption
{
    private const string Name = "--data";

    public static Option<DirectoryInfo> Create(string description, string byDefault) => new(Name)
    {
        Description = description,
        DefaultValueFactory = _ => new DirectoryInfo(byDefault),
        CustomParser = given =>
        {
            var path = given.Tokens.Single().Value;
            if (!string.IsNullOrWhiteSpace(path))
            {
                return new DirectoryInfo(path);
            }

            given.AddError(SettingText.Line(Name, path, "give the path of a folder."));
            return null;
        },
    };

    /// <summary>Makes the folder, unless it is there, keeps Baton's files in it out of git, and returns its path.</summary>
    /// <exception cref="WrongOptionException">It cannot be made, or nothing can be written to it.</exception>
    public static string Prepare(DirectoryInfo folder)
    {
        try
        {
            GitIgnore.CreateFolder(folder.FullName);
            File.Create(Path.Combine(folder.FullName, $".written-{Environment.ProcessId}"), 1, FileOptions.DeleteOnClose).Dispose();
            return folder.FullName;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new WrongOptionException(Name, folder.FullName, $"{e.Message} Choose a writable folder.");
        }
    }
}
