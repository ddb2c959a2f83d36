using Baton.Storage;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.TestLibrary;

/// <summary>A <see cref="WalStore"/> whose clock, jitter and ids are those of the <see cref="TestMachine"/>.</summary>
internal static class TestWalStore
{
    public static WalStore On(BatonStorage storage, WalOptions options, TimeProvider? time = null) =>
        On(new AzureWalStorage(storage), options, time);

    public static WalStore On(IWalStorage storage, WalOptions options, TimeProvider? time = null) =>
        new(storage, options, time ?? TestMachine.Time, NullLoggerFactory.Instance, new SeededRandom()) { Ids = TestMachine.Ids };
}
