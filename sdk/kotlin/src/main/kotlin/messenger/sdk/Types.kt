// The plain data types of the API. They are generated, with their documentation, from the interface definition in sdk/ffi.
package messenger.sdk

typealias Audience = messenger.sdk.ffi.Audience

typealias BackupStatus = messenger.sdk.ffi.BackupStatus

typealias Capabilities = messenger.sdk.ffi.Capabilities

typealias Change = messenger.sdk.ffi.Change

typealias ChannelInfo = messenger.sdk.ffi.ChannelInfo

typealias ChannelPage = messenger.sdk.ffi.ChannelPage

typealias Command = messenger.sdk.ffi.Command

typealias Confirmation = messenger.sdk.ffi.Confirmation

typealias DeviceInfo = messenger.sdk.ffi.DeviceInfo

typealias FieldError = messenger.sdk.ffi.FieldError

typealias FileInfo = messenger.sdk.ffi.FileInfo

typealias GroupStatus = messenger.sdk.ffi.GroupStatus

typealias Highlight = messenger.sdk.ffi.Highlight

typealias KeyWarning = messenger.sdk.ffi.KeyWarning

typealias Member = messenger.sdk.ffi.Member

typealias MemberPage = messenger.sdk.ffi.MemberPage

typealias Message = messenger.sdk.ffi.Message

typealias MessageKind = messenger.sdk.ffi.MessageKind

typealias MessageVersion = messenger.sdk.ffi.MessageVersion

typealias Privacy = messenger.sdk.ffi.Privacy

typealias QueuedMessage = messenger.sdk.ffi.QueuedMessage

typealias Reaction = messenger.sdk.ffi.Reaction

typealias ReplyThread = messenger.sdk.ffi.ReplyThread

typealias ReplyThreadPage = messenger.sdk.ffi.ReplyThreadPage

typealias SearchPage = messenger.sdk.ffi.SearchPage

typealias SearchQuery = messenger.sdk.ffi.SearchQuery

typealias SearchResult = messenger.sdk.ffi.SearchResult

typealias SlashCommand = messenger.sdk.ffi.SlashCommand

typealias Status = messenger.sdk.ffi.Status

typealias ThreadCommand = messenger.sdk.ffi.ThreadCommand

typealias ThreadEntry = messenger.sdk.ffi.ThreadEntry

typealias ThreadInfo = messenger.sdk.ffi.ThreadInfo

typealias ThreadKind = messenger.sdk.ffi.ThreadKind

typealias ThreadPage = messenger.sdk.ffi.ThreadPage

typealias Thumbnail = messenger.sdk.ffi.Thumbnail

typealias TimedReaction = messenger.sdk.ffi.TimedReaction

typealias Unread = messenger.sdk.ffi.Unread

typealias UnreadThread = messenger.sdk.ffi.UnreadThread

typealias User = messenger.sdk.ffi.User

typealias UserPage = messenger.sdk.ffi.UserPage
