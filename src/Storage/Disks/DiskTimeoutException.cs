namespace Baton.Storage.Disks;

/// <summary>A call of the local disk has timed out, or an earlier one still hangs. The first timeout has been logged.</summary>
public sealed class DiskTimeoutException() : IOException("The disk of 'Replicas:Folder' does not respond.");
