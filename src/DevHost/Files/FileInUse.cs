using Baton.Core.Runtime;
using Baton.Storage.Retries;
using Polly;

namespace Baton.DevHost.Files;

/// <summary>
/// Windows does not rename, replace or delete a file that is open, nor its folder. Virus scanners and indexers open new files for a moment,
/// and a killed process closes its files after it has exited.
/// </summary>
public static class FileInUse
{
    // ERROR_ACCESS_DENIED, ERROR_SHARING_VIOLATION and ERROR_DIR_NOT_EMPTY, as HRESULTs.
    private const int Denied = unchecked((int)0x8007_0005), Shared = unchecked((int)0x8007_0020), NotEmpty = unchecked((int)0x8007_0091);

    // About five seconds in all.
    private static readonly ResiliencePipeline Retries = RetryPipeline.Create(
        new ExponentialBackoff(FirstMs: 20, MaxMs: 500),
        TimeProvider.System,
        Random.Shared,
        attempt => OperatingSystem.IsWindows() && attempt.Outcome.Exception?.HResult is Denied or Shared or NotEmpty,
        maxAttempts: 16);

    /// <summary>Runs a rename or a deletion, and on Windows repeats it for some seconds while the file is in use.</summary>
    /// <exception cref="IOException">It is still in use.</exception>
    /// <exception cref="UnauthorizedAccessException">The same, or this user may not change it. Windows has one code for both.</exception>
    public static void Retry(Action change) => Retries.Execute(change);
}
