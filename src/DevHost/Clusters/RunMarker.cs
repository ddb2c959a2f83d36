using System.Globalization;
using Baton.DevHost.Files;

namespace Baton.DevHost.Clusters;

/// <summary>Two files from which the next start learns how this run ended. The caller holds the data folder's lock.</summary>
/// <remarks>
/// <code>
/// running      exists from the start to the end of a clean stop. It is empty until the emulator serves; then it is touched every second
/// unsaved-ID   exists until the emulator of that run has saved at its exit, and deleted it. An earlier emulator may still be exiting
///
/// running     unsaved   the run
/// missing               stopped cleanly
/// empty                 was killed before anything could be written
/// not empty   missing   was killed, and the emulator saved everything
/// not empty   exists    lost its emulator
/// </code>
/// </remarks>
internal sealed class RunMarker
{
    /// <summary>The subfolder of a data folder for what concerns only one run.</summary>
    public const string Subfolder = "last-run";

    private const string UnsavedPrefix = "unsaved-";
    private static readonly TimeSpan TouchInterval = TimeSpan.FromSeconds(1);

    private readonly string _running;
    private bool _hasServed;

    private RunMarker(string folder)
    {
        _running = Path.Combine(folder, "running");
        UnsavedFile = Path.Combine(folder, $"{UnsavedPrefix}{Guid.NewGuid():N}");
    }

    /// <summary>The file that the emulator deletes when it has saved at its exit.</summary>
    public string UnsavedFile { get; }

    /// <summary>Reports an unclean end of the last run, and then replaces its files, so that it is reported once.</summary>
    public static RunMarker Begin(string dataFolder, Action<string> warn)
    {
        var folder = Directory.CreateDirectory(Path.Combine(dataFolder, Subfolder)).FullName;
        var marker = new RunMarker(folder);
        var unsaved = Directory.GetFiles(folder, $"{UnsavedPrefix}*");
        if (new FileInfo(marker._running) is { Exists: true } last)
        {
            warn(Warning(last, dataFolder, isSaved: unsaved.Length == 0));
        }

        File.WriteAllText(marker._running, "");
        Array.ForEach(unsaved, File.Delete);
        File.WriteAllText(marker.UnsavedFile, "");
        return marker;
    }

    /// <summary>Notes that the emulator takes writes, and until when. Call it before the first write.</summary>
    /// <param name="exited">Completes when the emulator has exited. So does the returned task.</param>
    public Task ServeUntilAsync(Task exited)
    {
        File.WriteAllText(_running, "The storage emulator has started.\n");
        _hasServed = true;
        return TouchUntilAsync(exited);
    }

    /// <summary>Call it when the emulator has exited. If that has not saved, the files stay for the next start.</summary>
    public void End()
    {
        if (Directory.Exists(Path.GetDirectoryName(_running)) && !(_hasServed && File.Exists(UnsavedFile)))
        {
            FileInUse.Retry(() => File.Delete(_running));
            File.Delete(UnsavedFile);
        }
    }

    // Azurite's databases have an autosaveInterval of 5,000 ms each, and each saves on its own timer, without fsync.
    private static string Warning(FileInfo running, string folder, bool isSaved)
    {
        var time = running.LastWriteTimeUtc.ToString("u", CultureInfo.InvariantCulture);
        var first = $"The last run was not shut down cleanly: it ended at about {time}.\n";
        if (running.Length == 0)
        {
            return first + "It was still starting, and had written nothing.";
        }

        return first + (isSaved
            ? "The storage emulator saved its data in time, and kept every acknowledged write."
            : "The storage emulator saves every 5 seconds, so it may have lost the last 5 seconds of acknowledged messages, "
                + "offsets and topic changes.\n"
                + "It may have lost more if it was overloaded or the machine crashed. `baton wal verify` checks what is left.\n"
                + $"To start over, delete {folder}.");
    }

    private async Task TouchUntilAsync(Task exited)
    {
        while (await Task.WhenAny(exited, Task.Delay(TouchInterval)) != exited)
        {
            try
            {
                File.SetLastWriteTimeUtc(_running, DateTime.UtcNow);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // Somebody has deleted the folder, and with it what a warning would be about.
                return;
            }
        }
    }
}
