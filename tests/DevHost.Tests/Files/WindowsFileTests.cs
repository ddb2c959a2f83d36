using Baton.DevHost.Files;
using Baton.DevHost.ServiceBus;

namespace Baton.DevHost.Tests.Files;

/// <summary>Windows' rules for names and for open files. Other systems allow all of this.</summary>
public sealed class WindowsFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-files-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("con", true)]
    [InlineData("nul.east", true)]
    [InlineData("com1", true)]
    [InlineData("east.", true)]
    [InlineData("console", false)]
    [InlineData("con-east", false)]
    [InlineData("east.aux", false)]
    public void A_device_and_a_trailing_dot_are_reserved(string name, bool isReserved) =>
        Assert.Equal(isReserved, WindowsNames.IsReserved(name));

    [Fact]
    public void A_file_is_replaced_once_its_reader_has_closed_it()
    {
        var (file, draft) = (Path.Combine(_folder, "file"), Path.Combine(_folder, "draft"));
        File.WriteAllText(file, "old");
        File.WriteAllText(draft, "new");
        using var reader = File.OpenRead(file);
        var attempts = 0;

        FileInUse.Retry(() =>
        {
            if (++attempts == 3)
            {
                reader.Dispose();
            }

            File.Move(draft, file, overwrite: true);
        });

        Assert.Equal(("new", OperatingSystem.IsWindows() ? 3 : 1), (File.ReadAllText(file), attempts));
    }

    [Fact]
    public void A_queue_whose_file_cannot_be_replaced_keeps_its_messages_in_the_long_one()
    {
        var path = Path.Combine(_folder, "orders.queue");
        Directory.CreateDirectory(path + ".new");
        using (var store = MessageStore.Open(path))
        {
            var large = new StoredMessage(store.NextSequence(), DateTime.UnixEpoch, null, 0, null, new byte[5_000_000]);
            store.Keep(large);
            store.Remove(large);
            store.Keep(large with { Sequence = store.NextSequence(), Sent = [1] });
        }

        using var again = MessageStore.Open(path);
        Assert.Equal(2, Assert.Single(again.Messages).Sequence);
    }
}
