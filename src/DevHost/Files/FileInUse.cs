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

    private static readonly ResiliencePipeline Retries =
        ForFiveSeconds(failure => OperatingSystem.IsWindows() && failure.HResult is Denied or Shared or NotEmpty);

    // Each system has its own code for a file that is locked.
    private static readonly ResiliencePipeline LockRetries = ForFiveSeconds(failure => failure is IOException);

    /// <summary>Runs a rename or a deletion, and on Windows repeats it for some seconds while the file is in use.</summary>
    /// <exception cref="IOException">It is still in use.</exception>
    /// <exception cref="UnauthorizedAccessException">The same, or this user may not change it. Windows has one code for both.</exception>
    public static void Retry(Action change) => Retries.Execute(change);

    /// <summary>Locks a file until the result is disposed or the process ends, and waits some seconds for another holder.</summary>
    /// <exception cref="IOException">Another process still holds it.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not create it.</exception>
    public static FileStream Lock(string path) =>
        LockRetries.Execute(() => new FileStream(path, FileMode.OpenOrCreate, FileAccess.Read, FileShare.None));

    private static ResiliencePipeline ForFiveSeconds(Func<Exception, bool> shouldRetry) => RetryPipeline.Create(
        new ExponentialBackoff(FirstMs: 20, MaxMs: 500),
        TimeProvider.System,
        Random.Shared,
        attempt => shouldRetry(attempt.Outcome.Exception!),
        maxAttempts: 16);
}
