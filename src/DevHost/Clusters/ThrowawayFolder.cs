using Baton.DevHost.Files;
using Baton.DevHost.Surroundings;

namespace Baton.DevHost.Clusters;

/// <summary>A temporary data folder. A process that is killed cannot delete its own, so each start deletes the abandoned ones.</summary>
internal sealed class ThrowawayFolder : IDisposable
{
    private const string Prefix = "baton-throwaway-";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private ThrowawayFolder(DataFolder data) => Data = data;

    public DataFolder Data { get; }

    public static ThrowawayFolder Create()
    {
        foreach (var other in new DirectoryInfo(Path.GetTempPath()).GetDirectories($"{Prefix}*"))
        {
            DeleteIfAbandoned(other);
        }

        // Some build agents have their temporary folder inside the checkout.
        var root = Directory.CreateTempSubdirectory(Prefix).FullName;
        GitIgnore.IgnoreAll(root);
        return new(new DataFolder(root));
    }

    public void Dispose()
    {
        try
        {
            FileInUse.Retry(() => Delete(new DirectoryInfo(Data.Root)));
        }
        catch (DirectoryNotFoundException)
        {
            // Its lock was released, and another start was quicker.
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"Could not delete {Data.Root}, so a later start will: {e.Message}");
        }
    }

    // On Windows a log that somebody has open stays. The secrets go last, so that the next start still knows the folder as abandoned.
    private static void Delete(DirectoryInfo folder)
    {
        Array.ForEach(folder.GetDirectories(), subfolder => subfolder.Delete(recursive: true));
        folder.Delete(recursive: true);
    }

    // Secrets are written under the folder's lock. So a folder with secrets and a free lock is not one that is still starting.
    private static void DeleteIfAbandoned(DirectoryInfo folder)
    {
        try
        {
            var isPrivate = folder.LinkTarget is null && (OperatingSystem.IsWindows() || folder.UnixFileMode == OwnerOnly);
            if (isPrivate && folder.GetFiles("secrets-*").Length > 0)
            {
                new DataFolder(folder.FullName).Hold().Dispose();
                Delete(folder);
            }
        }
        catch (Exception e) when (e is DataFolderInUseException or IOException or UnauthorizedAccessException)
        {
            // Its cluster runs, it is another user's, or another start is deleting it.
        }
    }
}
